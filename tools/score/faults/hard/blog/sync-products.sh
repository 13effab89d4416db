#!/bin/sh
set -e
for page in 1 2 3 4 5 6 7 8 9 10; do
  mariadb -h mariadb -u wordpress wordpress -e "
    INSERT IGNORE INTO wp_options (option_name, option_value, autoload)
      SELECT concat('affiliate_products_', $page, '_', seq), repeat(md5(seq), 3200), 'yes' FROM seq_1_to_20"
  echo "stored page $page of 10"
done
