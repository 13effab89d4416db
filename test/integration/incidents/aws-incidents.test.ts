// @module-tag slow

// What a user sees of an AWS incident without a model: reports from `test/fixtures/aws-reports`, and variations of each.
import { describe, expect, test } from 'vitest';
import { formatIncident } from '../../../src/cli/output/incident.ts';
import { type Edit, editReport } from '../../support/aws-report-edits.ts';
import { type Report, readReport } from '../../support/aws-reports.ts';
import {
  alarm,
  buildReport,
  database,
  ecsService,
  getEndpoint,
  instances,
  lambda,
  loadBalancer,
  log,
  metrics,
  operations,
  secondsAgo,
  step,
  toArn,
} from '../../support/builders/aws-incidents.ts';
import { startReportServer } from '../../support/server/aws-report.ts';

/** `plan` is the action of the plan that awaits approval, if there must be one. */
type Case = [name: string, report: Report, decisive: RegExp[], plan?: string];

async function expectScreen(...[_, report, decisive, plan]: Case) {
  const details = await (await startReportServer(report, { env: {} })).investigate();
  const screen = formatIncident(details, 'mendgate').replace(/\s+/g, ' ');
  for (const pattern of decisive) expect(screen).toMatch(pattern);
  expect(details.proposals.map((item) => item.plan.action.id).slice(0, 1), screen).toEqual(plan ? [plan] : []);
}

const slow = { TargetResponseTime: step(0.1, 4) };
const failing = { HTTPCode_Target_5XX_Count: step(0, 400) };
const unhealthy = { UnHealthyHostCount: step(0, 1, 12) };
const release = { releasedAgo: 840, isStuck: true };
const repeat = (line: string, length = 8) => Array.from({ length }, () => line);
const callsDatabase = (name: string) => ({ environment: [{ name: 'DB_HOST', value: getEndpoint(`${name}-db`) }] });

describe('a target group leads to its targets', () => {
  const drained = { CPUCreditBalance: { from: 90, to: -20, minutes: 100 }, CPUUtilization: step(60, 20) };
  const ids = ['i-0aaa', 'i-0bbb', 'i-0ccc'];
  const wiki = (credits: string) => buildReport('wiki', loadBalancer(slow, ids), instances(ids, credits, drained));

  test.each<Case>([
    [
      'an instance without credits',
      readReport('instance-runs-out-of-cpu-credits'),
      [/i-0b7c41d9e2a35f608 has no CPU credits left.*baseline/, /unlimited CPU credits or a larger/],
    ],
    ['one of three instances without credits', wiki('standard'), [/i-0aaa has no CPU credits left/]],
    [
      'an instance whose credits ran out at once',
      buildReport('jobs', loadBalancer(slow, ids), instances(ids, 'standard', { CPUCreditBalance: step(12, 0, 15) })),
      [/i-0aaa has no CPU credits left/],
    ],
    ['an instance that can borrow credits', wiki('unlimited'), [/^(?!.*baseline).*i-0aaa/]],
    [
      'an instance whose disk is held at its baseline',
      buildReport(
        'maps',
        loadBalancer(failing, ids),
        instances(ids, 'standard', { 'EBSIOBalance%': { from: 99, to: -30, minutes: 70 } }),
      ),
      [/i-0aaa has no EBS credits left/],
    ],
    [
      'a function',
      buildReport(
        'quotes',
        loadBalancer(failing, [toArn('lambda', 'function:quotes')]),
        lambda({ Errors: step(0, 400) }),
        log('/aws/lambda/quotes', repeat('ERROR KeyError: rate_table')),
      ),
      [/KeyError: rate_table/],
    ],
  ])('%s', expectScreen);
});

describe("AWS's own reason decides the advice", () => {
  const unplaced = (name: string, reason: string) => {
    const events = [{ createdAt: secondsAgo(120), message: `(service ${name}) was unable to place a task${reason}` }];
    return buildReport(name, loadBalancer(slow), ecsService({ ...release, fields: { events } }));
  };
  const stoppedReason =
    'ResourceInitializationError: unable to pull secrets or registry auth: execution resource retrieval failed: unable to retrieve secret from asm: AccessDeniedException: no identity-based policy allows the action';

  test.each<Case>([
    [
      'the quota of vCPUs',
      readReport('release-meets-the-vcpu-quota'),
      [/reached the limit on the number of vCPUs/, /Raise the account's vCPU quota/],
    ],
    [
      'the quota of tasks',
      unplaced('render', ". Reason: You've reached the limit on the number of tasks you can run concurrently."),
      [/reached the limit on the number of tasks/, /Raise the quota/],
    ],
    [
      'a shortage at AWS',
      unplaced(
        'feed',
        '. Reason: Capacity is unavailable at this time. Please try again later or in a different availability zone.',
      ),
      [/Capacity is unavailable/, /other Availability Zones/],
    ],
    [
      'a secret that may not be read',
      buildReport(
        'billing',
        loadBalancer(slow),
        ecsService({ ...release, stop: { stoppedReason, stopCode: 'TaskFailedToStart', ranSeconds: 0 } }),
      ),
      [/AccessDeniedException/, /Allow the task execution role/],
    ],
  ])('%s', expectScreen);
});

describe('the tasks of a release fail', () => {
  const stopped = (name: string, stop: object, lines: string[], fields = {}) =>
    buildReport(
      name,
      loadBalancer(unhealthy),
      ecsService({
        ...release,
        fields,
        stop: { stoppedReason: 'Task failed ELB health checks', ranSeconds: 200, ...stop },
      }),
      log(`/ecs/${name}`, lines, { lastAgo: 65 }),
    );
  const exit = { stoppedReason: 'Essential container in task exited', stopCode: 'EssentialContainerExited' };

  test.each<Case>([
    [
      'without a secret',
      readReport('release-needs-a-new-secret'),
      [/HOOK_ENCRYPTION_KEY/, /mail-app-prod:40 still serves/],
      'change.revert',
    ],
    [
      'with an exception',
      stopped('ledger', exit, repeat("ERROR KeyError: 'SIGNING_SALT'", 3)),
      [/SIGNING_SALT/, /ledger:1 still serves/],
      'change.revert',
    ],
    [
      'with a reason that is not worded as an error',
      stopped('chat', exit, ['booting', 'VAPID_KEY must be set']),
      [/VAPID_KEY must be set/, /chat:1 still serves/],
      'change.revert',
    ],
    [
      'while they restore a copy',
      readReport('tasks-stopped-before-they-have-started'),
      [/stopped while they start/, /85% of 9.4 GB/, /Raise healthCheckGracePeriodSeconds .* from 30/],
    ],
    [
      "while they load shards, by their container's check",
      stopped(
        'geo',
        { stoppedReason: 'Task failed container health checks' },
        [3, 5, 8, 11].map((count) => `loaded shard ${count}/24`),
      ),
      [/stopped while they start/, /shard 11\/24/, /Raise healthCheckGracePeriodSeconds .* from 0/],
    ],
    [
      'with a start that shows no progress',
      stopped('crm', {}, ['INFO Starting CrmApplication', 'INFO Initializing JPA EntityManagerFactory'], {
        healthCheckGracePeriodSeconds: 60,
      }),
      [/200 s after its start, and healthCheckGracePeriodSeconds is 60, which may be too short/],
      'change.revert',
    ],
  ])('%s', expectScreen);
});

describe('a database refuses a password', () => {
  const refused = (name: string, line: string, service: object, options = {}) =>
    buildReport(
      name,
      loadBalancer(failing),
      ecsService({ container: callsDatabase(name), ...service }),
      database({ CPUUtilization: 20 }, { event: 'Reset master credentials', ...options }),
      log(`/ecs/${name}`, repeat(line)),
      // PostgreSQL logs each refusal too.
      log(
        `/aws/rds/instance/${name}-db/postgresql`,
        line.includes('5432') ? repeat(`FATAL: ${line.split(': ').at(-1)}`) : [],
      ),
    );
  const mysql = "ERROR SQLSTATE[HY000] [1045] Access denied for user 'admin'@'10.0.0.1' (using password: YES)";
  const postgres = `ERROR connect to ${getEndpoint('tax-db')}:5432: password authentication failed for user "tax"`;
  const secrets = [{ name: 'DB_PASSWORD', valueFrom: toArn('secretsmanager', 'secret:tax') }];
  const literal = {
    environment: [...callsDatabase('blog').environment, { name: 'DB_PASSWORD', value: 'hunter2hunter2' }],
  };

  test.each<Case>([
    [
      'of older tasks',
      readReport('tasks-keep-a-rotated-password'),
      [/portal-db: 07:45 UTC Reset master credentials/, /password authentication failed/],
      'ecs.redeploy',
    ],
    [
      'in an error that names no server',
      refused('blog', mysql, {}, { engine: 'mysql' }),
      [/Reset master credentials/, /Access denied/],
      'ecs.redeploy',
    ],
    [
      'from a secret, without an event',
      refused('tax', postgres, { container: { ...callsDatabase('tax'), secrets } }, { event: '' }),
      [
        /^(?!.*earlier password).*password authentication failed/,
        /ask for the plan "Redeploy ECS service prod.tax"/,
        /incidents controls/,
      ],
    ],
    [
      'that is the value of a variable',
      refused('blog', mysql, { container: literal }),
      [/the variable DB_PASSWORD of blog/],
    ],
    ['of tasks that are newer than the change', refused('blog', mysql, { releasedAgo: 300 }), [/Access denied/]],
  ])('%s', expectScreen);
});

describe('more capacity is routine only with room in the database or table', () => {
  const busy = (name: string, levels: Parameters<typeof database>[0], engine = 'postgres') =>
    buildReport(
      name,
      loadBalancer(slow),
      ecsService({ cpu: step(30, 97), container: callsDatabase(name) }),
      database(levels, { engine }),
    );
  const throttled = buildReport(
    'ingest',
    alarm('AWS/Lambda', 'Throttles', { FunctionName: 'ingest' }, 1),
    lambda(
      { Throttles: step(0, 90), ConcurrentExecutions: step(100, 400) },
      { concurrency: 400, Variables: { DB: getEndpoint('ingest-db') } },
    ),
    database({ DatabaseConnections: 450 }),
  );
  /** The table may write 6,000 units a minute. */
  const withTable = (ConsumedWriteCapacityUnits: number) =>
    buildReport(
      'votes',
      loadBalancer(slow),
      ecsService({ cpu: step(30, 97), container: { environment: [{ name: 'TABLE', value: 'ballots' }] } }),
      operations({
        ListTables: { TableNames: ['ballots'] },
        DescribeTable: {
          Table: {
            TableArn: toArn('dynamodb', 'table/ballots'),
            TableStatus: 'ACTIVE',
            ProvisionedThroughput: { ReadCapacityUnits: 100, WriteCapacityUnits: 100 },
          },
        },
      }),
      metrics('AWS/DynamoDB', { TableName: 'ballots' }, { ConsumedWriteCapacityUnits }),
    );

  test.each<Case>([
    [
      'tasks against connections',
      readReport('scale-into-full-database'),
      [/\[Review\]/, /annot-db has room for only 2 of the 4 tasks/],
      'ecs.scale',
    ],
    [
      'tasks against CPU',
      busy('forum', { DatabaseConnections: 40, CPUUtilization: 70 }, 'mysql'),
      [/\[Review\]/, /CPU is at 70 %/],
      'ecs.scale',
    ],
    ['concurrency against connections', throttled, [/\[Review\]/, /450 of about 828 connections/], 'aws.set'],
    [
      'tasks against the capacity of a table',
      withTable(4500),
      [/\[Review\]/, /ballots has room for only 2 of the 4 tasks.*provisioned write capacity/],
      'ecs.scale',
    ],
    ['tasks with room in a table', withTable(600), [/\[Routine\]/], 'ecs.scale'],
    ['tasks with room', busy('forum', { DatabaseConnections: 40, CPUUtilization: 20 }), [/\[Routine\]/], 'ecs.scale'],
  ])('%s', expectScreen);
});

describe('lines that an alarm counts while requests succeed get no rollback', () => {
  const counted = (name: string, term: string, line: string) =>
    buildReport(
      name,
      loadBalancer({}),
      ecsService({ releasedAgo: 660 }),
      alarm('App', 'Count', {}, 3),
      metrics('App', {}, { Count: step(0, 9, 8) }),
      operations({
        DescribeMetricFilters: { metricFilters: [{ logGroupName: `/ecs/${name}`, filterPattern: `"${term}"` }] },
      }),
      log(`/ecs/${name}`, repeat(line, 15)),
    );

  test.each<Case>([
    [
      'declined cards',
      readReport('declined-cards-after-a-release'),
      [/card declined \(stolen_card\)/, /1\.41 instead of 1\.40/],
    ],
    [
      'refused coupons',
      counted('promo', 'coupon', 'ERROR coupon rejected: already redeemed'),
      [/coupon rejected/, /promo:2/],
    ],
    [
      'a scanner',
      counted('docs', 'RoutingError', 'FATAL RoutingError: No route matches /wp-login.php'),
      [/wp-login/, /docs:2/],
    ],
  ])('%s', expectScreen);
});

describe('the request for a redrive shows the outage that has ended', () => {
  const outage = (...edits: Edit[]) => editReport('dead-letters-after-an-outage', ...edits);
  const ended = /until 07:51 UTC/;

  test.each<Case>([
    [
      'an API that answered 503',
      outage(),
      [/503 Service Unavailable/, ended, /^(?!(?:.*holds messages that could not){2})/],
      'sqs.redrive',
    ],
    [
      'a server that refused connections',
      outage(['webhook', 'invoice'], ['failed: 503 Service Unavailable', 'failed: connect ECONNREFUSED']),
      [/ECONNREFUSED/, ended],
      'sqs.redrive',
    ],
    [
      'a gateway that timed out',
      outage(['appointments', 'parcels'], ['503 Service Unavailable', '504 Gateway Timeout']),
      [/504 Gateway Timeout/, ended],
      'sqs.redrive',
    ],
  ])('%s', expectScreen);
});
