// Ways in which credentials appear in clusters. "§" stands for the credential.

/** Environment variables as NAME=VALUE. */
export const variableForms = [
  ...[
    'NEW_RELIC_LICENSE_KEY',
    'RAILS_MASTER_KEY',
    'RABBITMQ_ERLANG_COOKIE',
    'MYSQL_PWD',
    'SECRET_KEY_BASE',
    'REDISCLI_AUTH',
    'PGPASSWORD',
    'DB_PASS',
    'AIRFLOW__CORE__FERNET_KEY',
    'GITHUB_PAT',
  ].map((name) => `${name}=§`),
  'SLACK_WEBHOOK_URL=https://hooks.slack.com/services/T01/B01/§',
  'APP_KEY=base64:§',
  'BLOB_URL=https://a.blob.core.windows.net/c?sv=2024&sig=§',
  'SENTRY_DSN=https://§@o1.ingest.sentry.io/2',
  'JAVA_OPTS=-Xmx1g -Djavax.net.ssl.keyStorePassword=§ -Da=b',
  'STORAGE=AccountName=a;AccountKey=§;EndpointSuffix=x',
  'REDIS_URL=redis://:§@redis:6379',
];

/** Commands and their arguments. */
export const commandForms = [
  'app --password §',
  'redis-server --requirepass §',
  'redis-cli -h redis -a § ping',
  'mysql -uroot -p§',
  'curl -u admin:§ http://api',
];

/** Content of configuration files and logs. */
export const textForms = [
  'requirepass §',
  '<key>APIKey</key>\n<string>§</string>',
  'password:\n  value: §',
  'login failed with password [§]',
  '{default_pass, <<"§">>}',
  'variable "db_password" {\n  default = "§"\n}',
  'requests.get(url, auth=("bob", "§"))',
  '&quot;password&quot;:&quot;§&quot;',
  'next=https%3A%2F%2Fa%3A§%40host',
  '- value: §\n  name: DB_PASSWORD',
  'users:\n  - admin:§',
  '<password>§</password>',
  'secret_key: §',
  "CREATE USER a WITH PASSWORD '§';",
  "CREATE USER a IDENTIFIED BY '§';",
  'password: |\n  §\nhost: db',
  'password: two words §',
  '- name: DB_PASSWORD\n  value: §',
  'args:\n  - --token\n  - §',
  '["--password", "§"]',
  '<add key="ApiKey" value="§"/>',
  '<name>fs.s3a.secret.key</name>\n<value>§</value>',
  "define('DB_PASSWORD', '§');",
  String.raw`{"body":"{\"password\":\"§\"}"}`,
  'api_keys = ["first-key", "§"]',
  'db:5432:shop:app:§',
  'machine api login a password §',
  'Cookie: theme=dark; id=§',
  'the password for the admin is §',
];
