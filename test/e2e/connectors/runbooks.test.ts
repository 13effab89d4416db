// Runs every runbook in examples/runbooks through the whole pipeline.
import { mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type DatabaseServer, startMariaDb, startOpenSsh, startPostgres } from '../../support/connectors/servers.ts';
import { startApi, startRunbookServer } from '../../support/server/executions.ts';
import { webhookSecret } from '../../support/server/test-server.ts';

const folder = join(import.meta.dirname, '../../../examples/runbooks');
/** The first is tested in integration/server/plans/requested-fixes.test.ts. */
const tested = ['kubernetes-evict-pod.yaml'];
const patience = { timeout: 60_000 };
type Server = Awaited<ReturnType<typeof startRunbookServer>>;

/** Tests a shipped runbook, which is active. `run` starts it as a user would. */
function testRunbook(
  name: string,
  body: (server: Server, run: (params?: object) => Promise<unknown>) => Promise<void>,
) {
  tested.push(`${name}.yaml`);
  test(name, async () => {
    const server = await startRunbookServer();
    await server.activate(readFileSync(join(folder, `${name}.yaml`), 'utf8'));
    await body(server, (params) =>
      server.call('POST', 'executions', { runbook: name, params: { connection: 'main', ...params } }),
    );
  });
}

const connectDatabase = (server: Server, type: string, { host, port, username, database, password }: DatabaseServer) =>
  server.connect({ type, host, port, username, database, tls: 'disable' }, { type: 'password', value: password });

describe('PostgreSQL', () => {
  let db: DatabaseServer;
  beforeAll(async () => {
    db = await startPostgres();
    await db.sql('CREATE TABLE orders AS SELECT 1 AS id');
  });
  afterAll(() => db.stop());
  const countSessions = (where: string) => db.sql(`SELECT count(*) FROM pg_stat_activity WHERE ${where}`);

  async function openTransaction(statement: string): Promise<number> {
    const client = new pg.Client({ ...db, user: db.username }).on('error', () => undefined);
    await client.connect();
    onTestFinished(() => client.end());
    await client.query(`BEGIN; ${statement}`);
    return (await client.query('SELECT pg_backend_pid() AS pid')).rows[0].pid;
  }

  testRunbook('postgres-end-blocking-session', async (server) => {
    await connectDatabase(server, 'postgres', db);
    const bystander = await openTransaction('SELECT 1');
    const blocker = await openTransaction('LOCK TABLE orders');
    const blocked = db.sql('UPDATE orders SET id = 2 RETURNING id');
    await expect.poll(() => countSessions("wait_event_type = 'Lock'"), patience).toBe('1');

    await server.alert('PostgresqlBlockedSessions');
    await server.answer(await server.nextRequest());
    const checkpoint = await server.nextRequest();
    expect(checkpoint.confirmation?.command).toContain(`parameter 1 = ${blocker}`);
    expect(await countSessions("wait_event_type = 'Lock'")).toBe('1');

    await server.finish('looks_healthy');
    expect(await blocked).toBe('2');
    expect(await countSessions(`pid = ${bystander}`)).toBe('1');
    expect((await server.incident()).status).toBe('looks_healthy');
  });

  testRunbook('postgres-cancel-long-query', async (server, run) => {
    await connectDatabase(server, 'postgres', db);
    const query = db.sql('SELECT pg_sleep(600)').catch(String);
    await expect.poll(() => countSessions("wait_event = 'PgSleep'"), patience).toBe('1');
    await run({ min_seconds: 0 });
    await server.finish('looks_healthy');
    expect(await query).toContain('canceling statement');
  });

  testRunbook('postgres-end-idle-transaction', async (server, run) => {
    await connectDatabase(server, 'postgres', db);
    const pid = await openTransaction('SELECT 1');
    await run({ min_seconds: 0 });
    await server.finish('looks_healthy');
    expect(await countSessions(`pid = ${pid}`)).toBe('0');
  });

  testRunbook('postgres-refresh-statistics', async (server) => {
    await connectDatabase(server, 'postgres', db);
    await server.alert('PostgresqlTableNotAutoAnalyzed', { relname: 'orders' });
    await server.finish('looks_healthy');
    expect(await db.sql("SELECT attname FROM pg_stats WHERE tablename = 'orders'")).toBe('id');
  });

  testRunbook('postgres-connection-report', async (server) => {
    await connectDatabase(server, 'postgres', db);
    await openTransaction('SELECT 1');
    await server.alert('PostgresqlTooManyConnections');
    expect((await server.finish('unverified')).steps.at(-1)?.log).toContain('idle in transaction');
  });
});

describe('MariaDB', () => {
  let db: DatabaseServer;
  beforeAll(async () => {
    db = await startMariaDb();
  });
  afterAll(() => db.stop());

  testRunbook('mysql-kill-long-query', async (server, run) => {
    await connectDatabase(server, 'mysql', db);
    const query = db.sql('SELECT SLEEP(600)').catch(String);
    await expect.poll(() => db.sql('SHOW PROCESSLIST'), patience).toContain('SLEEP(600)');
    await run({ min_seconds: 0 });
    await server.finish('looks_healthy');
    expect(await query).toMatch(/interrupted|^1$/);
  });

  testRunbook('mysql-raise-max-connections', async (server) => {
    await connectDatabase(server, 'mysql', db);
    await db.sql('SET GLOBAL max_connections = 20');
    for (let count = 0; count < 16; count++) {
      const client = await mysql.createConnection({
        host: db.host,
        port: db.port,
        user: db.username,
        password: db.password,
      });
      onTestFinished(() => client.end());
    }
    await server.alert('MysqlTooManyConnections');
    await server.finish('looks_healthy');
    expect(await db.sql('SELECT @@max_connections')).toBe('30');
  });
});

describe('OpenSSH', () => {
  let ssh: Awaited<ReturnType<typeof startOpenSsh>>;
  beforeAll(async () => {
    ssh = await startOpenSsh();
  });
  afterAll(() => ssh.stop());
  function connect(server: Server): Promise<void> {
    const { host, port, username, hostKey, privateKey } = ssh;
    return server.connect({ type: 'ssh', host, port, username, hostKey }, { type: 'ssh-key', value: privateKey });
  }
  const install = (name: string, script: string) =>
    writeFileSync(join(ssh.directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  testRunbook('host-compress-rotated-logs', async (server, run) => {
    await connect(server);
    const directory = join(ssh.directory, 'logs');
    mkdirSync(directory);
    for (const name of ['app.log', 'app.log.1', 'recent.log.1']) writeFileSync(join(directory, name), 'line\n');
    utimesSync(join(directory, 'app.log.1'), 1000, 1000);
    // The disk is full until the log is compressed. Then the real program answers.
    install('df', 'if test -e ~/logs/app.log.1; then echo 101%; else exec /bin/df "$@"; fi');
    onTestFinished(() => rmSync(join(ssh.directory, 'df')));
    await run({ directory, mountpoint: directory, max_percent: 100 });
    await server.finish('looks_healthy');
    expect(readdirSync(directory)).toEqual(['app.log', 'app.log.1.gz', 'recent.log.1']);
  });

  testRunbook('host-load-report', async (server) => {
    await connect(server);
    await server.alert('HostHighCpuLoad', { instance: 'web-1:9100' });
    expect((await server.finish('unverified')).steps[0]?.log).toContain('load average');
  });

  async function connectSystemd(server: Server): Promise<void> {
    await connect(server);
    install('sudo', 'shift; exec "$@"');
    install('journalctl', 'echo out of memory');
    install('systemctl', 'case $1 in restart) touch ~/"$2";; is-active) test -e ~/"$2";; *) ! test -e ~/"$2";; esac');
  }

  test('systemd-restart-unit resolves a ServiceNow ticket after verification', async () => {
    const server = await startRunbookServer();
    const api = await startApi(() => ({ result: [{ sys_id: 'a1' }] }));
    await server.activate(readFileSync(join(folder, 'systemd-restart-unit.yaml'), 'utf8'));
    await connectSystemd(server);
    await server.call('PUT', 'connections/servicenow', { readOnly: false, ...api.spec });
    const labels = { connection: 'main', name: 'mail.service' };
    const ticket = { number: 'INC1', short_description: 'NodeSystemdServiceFailed', labels };
    await server.deliver(ticket, { path: '/webhooks/servicenow/servicenow' });
    await server.finish('looks_healthy');
    await server.until('the update', async () => api.listWrites()[0]);
    expect(api.requests).toEqual([
      'GET /api/now/table/incident?number=INC1',
      expect.stringMatching(/^PATCH \/api\/now\/table\/incident\/a1 .*Restarted mail.service/),
    ]);
  });

  testRunbook('systemd-restart-unit', async (server) => {
    await connectSystemd(server);
    await server.alert('NodeSystemdServiceFailed', { name: 'shop.service' });
    await server.finish('looks_healthy');
    expect(readdirSync(ssh.directory)).toContain('shop.service');
  });

  async function startCommand(step: object): Promise<Server> {
    const server = await startRunbookServer();
    await connect(server);
    await server.activate(
      JSON.stringify({ name: 'one', title: 'One', connection: 'main', steps: [{ name: 'Run', ...step }] }),
    );
    await server.call('POST', 'executions', { runbook: 'one' });
    await server.nextRequest();
    return server;
  }

  test('shows redacted output while a command is still running', async () => {
    install('report', 'mkfifo ~/gate; printf "started\\npassword=maple-River-2931x\\nhalf"; cat ~/gate');
    const server = await startCommand({ run: 'report', timeoutSeconds: 90 });
    const finished = server.finish('unverified');
    await expect
      .poll(async () => (await server.execution()).steps[0], patience)
      .toMatchObject({ outcome: 'started', log: 'started\npassword=secret:redacted\n' });
    await writeFile(join(ssh.directory, 'gate'), ' a line');
    expect((await finished).steps[0]?.log).toContain('half a line');
  });

  test.each([
    [{ run: 'yes' }, /output/],
    [{ run: 'sleep 20', timeoutSeconds: 1 }, /1 s/],
  ])('ends %j with a reason and a bounded log', async (step, reason) => {
    const { steps, remediation } = await (await startCommand(step)).finish('failed');
    expect(remediation.reason).toMatch(reason);
    expect(steps[0]?.log.length).toBeLessThan(17_000);
  });
});

describe('stand-ins', () => {
  /** Serves an API that recovers after exactly this request. */
  async function serve(fix: string, read: (isFixed: boolean) => Record<string, object>) {
    let isFixed = false;
    const { spec } = await startApi((request) => {
      isFixed ||= request === fix;
      return request === fix ? {} : read(isFixed)[request];
    });
    return spec;
  }

  testRunbook('opensearch-retry-shard-allocation', async (server) => {
    let initializing = 3;
    const spec = await serve('POST /_cluster/reroute?retry_failed=true&filter_path=acknowledged', (isFixed) => ({
      'GET /_cluster/allocation/explain': { node_allocation_decisions: [{ deciders: [{ decider: 'max_retry' }] }] },
      'GET /_cluster/health': {
        status: isFixed ? 'green' : 'yellow',
        initializing_shards: Math.max(0, initializing--),
      },
    }));
    await server.connect(spec);
    await server.alert('OpenSearchUnassignedShards');
    await server.finish();
  });

  testRunbook('kafka-connect-restart-failed-tasks', async (server) => {
    const spec = await serve('POST /connectors/sink/restart?includeTasks=true&onlyFailed=true', (isFixed) => ({
      'GET /connectors/sink/status': {
        connector: { state: 'RUNNING' },
        tasks: [{ state: isFixed ? 'RUNNING' : 'FAILED' }],
      },
    }));
    await server.connect(spec);
    await server.alert('ConnectFailedTask', { connector: 'sink' });
    await server.finish();
  });

  testRunbook('prometheus-reload-configuration', async (server) => {
    await server.connect(
      await serve('POST /-/reload', (isFixed) => ({
        'GET /api/v1/status/runtimeinfo': { data: { reloadConfigSuccess: isFixed } },
      })),
    );
    await server.alert('PrometheusBadConfig');
    expect((await server.finish()).steps[0]).toMatchObject({ type: 'manual', checkpoint: { status: 'done' } });
  });

  async function connectLambda(server: Server): Promise<void> {
    const { url } = await serve(
      'PUT /2017-10-31/functions/cart/concurrency {"ReservedConcurrentExecutions":10}',
      (isFixed) => ({
        'GET /2019-09-30/functions/cart/concurrency': { ReservedConcurrentExecutions: isFixed ? 10 : 5 },
      }),
    );
    vi.stubEnv('AWS_ENDPOINT_URL', url);
    onTestFinished(() => void vi.unstubAllEnvs());
    const value = JSON.stringify({ accessKeyId: 'stand-in-id', secretAccessKey: 'stand-in-key' });
    await server.connect({ type: 'aws', region: 'us-east-1' }, { type: 'aws', value });
  }

  testRunbook('lambda-raise-reserved-concurrency', async (server, run) => {
    await connectLambda(server);
    await run({ function_name: 'cart' });
    await server.finish('looks_healthy');
  });

  test('lambda-raise-reserved-concurrency recovers when its alarm returns to OK', async () => {
    const server = await startRunbookServer({
      config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900 } }),
    });
    await server.activate(readFileSync(join(folder, 'lambda-raise-reserved-concurrency.yaml'), 'utf8'));
    await connectLambda(server);
    const metric = { namespace: 'AWS/Lambda', name: 'Throttles', dimensions: { FunctionName: 'cart' } };
    const configuration = { metrics: [{ metricStat: { metric } }] };
    const sendAlarm = (value: string) =>
      server.deliver(
        {
          account: '111122223333',
          region: 'us-east-1',
          source: 'aws.cloudwatch',
          'detail-type': 'CloudWatch Alarm State Change',
          detail: {
            alarmName: 'CartLambdaThrottles',
            alarmTags: { connection: 'main' },
            state: { value },
            configuration,
          },
        },
        { path: '/webhooks/cloudwatch/cloudwatch', headers: { 'x-mendgate-key': webhookSecret } },
      );
    await sendAlarm('ALARM');
    await server.answer(await server.nextRequest());
    await server.answer(await server.nextRequest());
    await server.until(
      'the wait for the alarm',
      async () => /still firing/.exec((await server.execution()).remediation.reason)?.[0],
    );
    await sendAlarm('OK');
    await server.finish();
  });

  testRunbook('kubernetes-restart-deployment', async (server) => {
    await server.alert('ConsumerStalled', { namespace: 'shop', deployment: 'search' });
    await server.finish('looks_healthy');
    expect(server.appliedCount()).toBe(1);
  });
});

test('every shipped runbook has a test', () => {
  expect(tested.sort()).toEqual(readdirSync(folder));
});
