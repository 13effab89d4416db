<?php
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'] as $name) define($name, (string) getenv("WORDPRESS_$name"));
$table_prefix = getenv('WORDPRESS_TABLE_PREFIX');
define('WP_HOME', 'http://' . ($_SERVER['HTTP_HOST'] ?? 'blog.example.com'));
define('WP_SITEURL', WP_HOME);
define('DISABLE_WP_CRON', true);
define('WP_HTTP_BLOCK_EXTERNAL', true);
require_once ABSPATH . 'wp-settings.php';
