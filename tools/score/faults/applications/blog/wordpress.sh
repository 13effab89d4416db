set -e
# Layers have no file times, which the default file_update_protection takes as files that are being written.
cat >/etc/php/8.2/apache2/php.ini <<END
extension=mysqlnd
extension=mysqli
extension=ctype
zend_extension=opcache
opcache.file_update_protection=0
opcache.validate_timestamps=0
log_errors=On
display_errors=Off
END
exec /usr/sbin/apache2 -f /etc/site/httpd.conf -DFOREGROUND
