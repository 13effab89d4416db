import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeSnapshot } from '../../../../../src/adapters/snapshot/writer.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../../src/core/diagnosis/collect/collect.ts';
import { runSingleQuery } from '../../../../../src/core/diagnosis/collect/run-queries.ts';
import { createEvidenceRedactor } from '../../../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';

/** Where a secret is planted, and the text around it. `§` stands for the secret. */
const plantedSecrets = {
  env: [
    ['SLACK_WEBHOOK_URL', 'https://hooks.slack.com/services/T024BE7LD/B01ABCDEFGH/§'],
    ['NEW_RELIC_LICENSE_KEY', '§'],
    ['RAILS_MASTER_KEY', '§'],
    ['APP_KEY', 'base64:§'],
    ['RABBITMQ_ERLANG_COOKIE', '§'],
    ['BLOB_URL', 'https://shop.blob.core.windows.net/a?sv=2022-11-02&sig=§'],
    ['MYSQL_PWD', '§'],
    ['SENTRY_DSN', 'https://§@o1.ingest.sentry.io/42'],
    ['NEO4J_AUTH', 'neo4j/§'],
    ['REDISCLI_AUTH', '§'],
    ['DATA_SOURCE_NAME', 'exporter:§@(mysql:3306)/'],
    ['ORACLE_URL', 'jdbc:oracle:thin:shop/§@db:1521/orders'],
    ['JAVA_OPTS', '-Xmx1g -Djavax.net.ssl.trustStorePassword=§'],
    ['OTEL_EXPORTER_OTLP_HEADERS', 'x-honeycomb-team=§'],
    ['AIRFLOW__CORE__FERNET_KEY', '§'],
    ['WORDPRESS_NONCE_SALT', '§'],
    ['ConnectionStrings__Default', 'Server=db;Uid=sa;Pwd=§;'],
    ['BROKER_URL', 'amqp://shop:a@b/§@rabbit:5672/'],
    ['SPRING_APPLICATION_JSON', '{"spring":{"datasource":{"password":"§"}}}'],
    ['SMTP_PW', '§'],
    ['TS_AUTHKEY', '§'],
    ['KAFKA_CLIENT_PASSWORDS', 'first,§'],
  ],
  args: [
    ['app', '--password', '§'],
    ['redis-server', '--requirepass', '§'],
    ['consul', 'agent', '-encrypt=§'],
    ['oauth2-proxy', '--cookie-secret=§'],
    ['sh', '-c', 'mc alias set s3 http://minio:9000 admin §'],
    ['sh', '-c', 'echo § | docker login -u ci --password-stdin'],
    ['keytool', '-list', '-storepass', '§'],
    ['sh', '-c', 'rabbitmqctl add_user shop §'],
    ['sshpass', '-p', '§', 'ssh', 'backup'],
    ['openssl', 'pkcs12', '-passin', 'pass:§'],
  ],
  probes: [
    ['redis-cli', '-a', '§', 'ping'],
    ['mysqladmin', 'ping', '-uroot', '-p§'],
    ['sh', '-c', 'curl -fsu elastic:§ localhost:9200'],
    ['/opt/mssql-tools/bin/sqlcmd', '-U', 'sa', '-P', '§'],
    ['mongosh', '-u', 'root', '-p', '§'],
    ['ldapsearch', '-x', '-w', '§'],
  ],
  annotations: [
    ['kubectl.kubernetes.io/last-applied-configuration', '{"env":[{"name":"DB_PASSWORD","value":"§"}]}'],
    ['ad.datadoghq.com/app.instances', '[{"host":"%%host%%","password":"§"}]'],
    ['nginx.ingress.kubernetes.io/configuration-snippet', 'proxy_set_header X-Api-Key "§";'],
    ['kubernetes.io/change-cause', 'kubectl set env deploy/cart DB_PASS=§'],
    ['kapp.k14s.io/original', '{"args":["--token","§"]}'],
  ],
  files: [
    ['redis.conf', 'requirepass §'],
    ['settings.xml', '<password>§</password>'],
    ['app.yaml', 'secret_key: §'],
    ['init.sql', "CREATE USER shop WITH PASSWORD '§';"],
    ['userlist.txt', '"shop" "§"'],
    ['.pgpass', 'db:5432:orders:shop:§'],
    ['users.acl', 'user shop on >§ ~* +@all'],
    ['haproxy.cfg', 'listen stats\n  stats auth admin:§'],
    ['fluent-bit.conf', '[OUTPUT]\n    HTTP_Passwd §'],
    ['wp-config.php', "define('DB_PASSWORD', '§');"],
    ['jaas.conf', 'KafkaServer {\n  user_admin="§";\n};'],
    ['hive-site.xml', '<name>javax.jdo.option.ConnectionPassword</name>\n<value>§</value>'],
    ['web.config', '<add key="SmtpPassword" value="§" />'],
    ['.netrc', 'machine git.example.com login ci password §'],
    ['alertmanager.yml', 'pagerduty_configs:\n- routing_key: §'],
    ['values.yaml', 'password: >-\n  §\nport: 80'],
    ['logstash.conf', 'elasticsearch { password => "§" }'],
    ['mysql.sql', "ALTER USER root IDENTIFIED WITH mysql_native_password BY '§';"],
    ['keys.yaml', 'api_keys:\n  - §\nport: 80'],
    ['realm.json', '{"credentials":[{"type":"password","value":"§"}]}'],
    ['snmpd.conf', 'rocommunity § 10.0.0.0/8'],
    ['wg0.conf', 'PresharedKey = §'],
  ],
  logs: [
    'Using generated security password: §',
    'headers=map[Accept:[*/*] X-Vault-Token:[§]]',
    'Cookie: theme=dark; JSESSIONID=§',
    String.raw`{"msg":"body {\"client_secret\":\"§\"}"}`,
    'GET /login?next=%2Fcb%3Faccess_token%3D§ 302',
    "ReplyError: { command: { name: 'auth', args: [ '§' ] } }",
    'Incorrect API key provided: §',
    'Unseal Key 1: §',
  ],
  events: [
    'Liveness probe failed: Get "http://10.0.0.1/health?apikey=§": EOF',
    'Exec lifecycle hook ([redis-cli -a § save]) failed',
    'failed to clone https://oauth2:§@gitlab.example.com/a.git',
    'Mounting arguments: -t cifs -o username=shop,password=§,vers=3.0',
  ],
};

function createCluster({ env, args, probes, annotations, files, logs, events }: typeof plantedSecrets): Cluster {
  const metadata = { name: 'cart', namespace: 'shop' };
  const containers = [
    { name: 'app', env: env.map(([name, value]) => ({ name, value })) },
    ...args.map(([program, ...rest]) => ({ name: 'job', command: [program], args: rest })),
    ...probes.map((command) => ({ name: 'db', livenessProbe: { exec: { command } } })),
  ];
  const objects = [
    { kind: 'Pod', metadata: { ...metadata, annotations: Object.fromEntries(annotations) }, spec: { containers } },
    { kind: 'ConfigMap', metadata, data: Object.fromEntries(files) },
    ...events.map((message) => ({ kind: 'Event', metadata, message })),
  ].map((object) => ({ apiVersion: 'v1', ...object })) as KubeObject[];
  return {
    list: async (kind: string) => objects.filter((object) => object.kind === kind),
    get: async () => undefined,
    logs: async () => logs.join('\n'),
  } as unknown as Cluster;
}

/** Plants a different secret in each form. Returns those that remain in evidence or a snapshot, with their context. */
export async function findLeaks(createSecret: (index: number) => string): Promise<string[]> {
  const secrets: string[] = [];
  const planted = JSON.stringify(plantedSecrets).replaceAll('§', () => {
    const secret = createSecret(secrets.length);
    secrets.push(secret);
    return secret;
  });
  const cluster = createCluster(JSON.parse(planted));
  const at = '2026-03-09T08:15:00.000Z';
  const settings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 20 };
  const context = { cluster, at, settings, source: 'test', scope: {} };
  const log = { namespace: 'shop', pod: 'cart', container: 'app', previous: false };
  let output = JSON.stringify([
    await collectClusterState(context),
    await runSingleQuery(context, { verb: 'list', kind: 'ConfigMap', namespace: 'shop' }),
    await runSingleQuery(context, { verb: 'logs', ...log }),
  ]);
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-'));
  try {
    await writeSnapshot(cluster, dir, { at, redactor: createEvidenceRedactor('key'), selectLogs: async () => [log] });
    for (const entry of await readdir(dir, { recursive: true, withFileTypes: true }))
      if (entry.isFile()) output += await readFile(join(entry.parentPath, entry.name), 'utf8');
  } finally {
    await rm(dir, { recursive: true });
  }
  return secrets
    .filter((secret) => output.includes(secret))
    .map((secret) => output.slice(0, output.indexOf(secret)).slice(-40) + secret);
}
