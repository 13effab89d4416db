import { describe, expect, test } from 'vitest';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import type { Observation } from '../../../../src/contracts/diagnosis/observation.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import { selectObservations } from '../../../../src/core/diagnosis/observations.ts';
import { maxMessageChars } from '../../../../src/core/evidence/logs/entries.ts';
import type { OverviewFacts } from '../../../../src/core/incidents/overview/facts.ts';
import { buildOverview } from '../../../../src/core/incidents/overview/overview.ts';
import { describeIncidentMessage } from '../../../../src/core/notifications/content.ts';
import { toChangeView } from '../../../../src/views/changes/report.ts';
import { buildUnexplainedGap } from '../../../../src/views/diagnosis/gaps.ts';
import { describeHeader, explainPlan } from '../../../../src/views/incidents/header.ts';
import { getEventHeading, listExternalLinks } from '../../../../src/views/incidents/overview.ts';

const at = '2026-03-01T12:00:00.000Z';
const later = '2026-03-01T12:05:00.000Z';
const pullRequest = 'https://git.test/pull/1';
type Parts = Partial<Record<'incident' | 'remediation' | 'proposal' | 'request' | 'operation' | 'facts', object>>;

/** Summarizes an incident with one plan of one step. It has a request or an operation only if the case gives one. */
function summarize({ incident, remediation, proposal, request, operation, facts }: Parts) {
  const plan = {
    title: 'Fix',
    action: { id: 'change.revert', params: {} },
    rootCause: 'a bad release',
    target: { kind: 'Deployment', name: 'cart' },
    steps: [{ type: 'git.change', title: 'Revert' }],
  };
  const approval = { id: 'a', code: 'bcdfg', proposal: 'p', kind: 'plan_approval', status: 'approved' };
  return buildOverview({
    incident: {
      id: 'I',
      title: 'Down',
      status: 'waiting',
      reasons: [{ type: 'plan_ended', remediation: 'r', result: 'r' }],
      alerts: 1,
      remediations: ['r'],
      ...incident,
    },
    remediations: [
      { id: 'r', proposal: 'p', source: {}, status: 'waiting', outcome: 'pending', reason: 'r', ...remediation },
    ],
    proposals: [{ id: 'p', createdAt: at, plan, ...proposal }],
    approvalRequests: request ? [{ ...approval, approvals: ['ada'], ...request }] : [],
    operations: operation ? [{ proposal: 'p', step: 0, direction: 'forward', output: {}, ...operation }] : [],
    ...{
      alerts: [],
      evidence: [],
      decisions: [],
      related: [],
      verifications: new Map(),
      delays: new Map(),
      canQuote: true,
    },
    ...facts,
  } as unknown as OverviewFacts);
}

const waitingInGit = (stage: string, message: string): Parts => ({
  incident: { status: 'running' },
  remediation: { status: 'running' },
  operation: { outcome: 'pending', message, output: { pullRequest, stage } },
});
const recovered: Parts = {
  incident: { status: 'recovered' },
  remediation: { status: 'ended', outcome: 'recovered' },
  operation: { outcome: 'done' },
};
const verified = (verification: object, canQuote = true) => ({
  canQuote,
  verifications: new Map([['p', { checks: 3, indicators: [], message: 'It needs 45 requests.', ...verification }]]),
});
const looksHealthy: Parts = {
  ...recovered,
  incident: { status: 'looks_healthy' },
  remediation: { status: 'ended', outcome: 'looks_healthy' },
  facts: verified({ verdict: 'looks_healthy' }),
};
const verifying = (verification: object, canQuote = true): Parts => ({
  ...recovered,
  incident: { status: 'running' },
  remediation: { status: 'verifying' },
  facts: verified(verification, canQuote),
});
const confirming = { verdict: 'looks_healthy', reason: 'confirming', expectedSeconds: 120 };
const endedAs = (outcome: string, facts = {}): Parts => ({
  ...recovered,
  incident: { status: 'escalated' },
  remediation: { status: 'ended', outcome },
  facts,
});
const escalated = (incident: object, facts?: object): Parts => ({
  incident: { status: 'escalated', remediations: [], ...incident },
  facts: { proposals: [], ...facts },
});
const inAws = (kind: string, name: string, namespace?: string) =>
  escalated({ resource: { kind, name, namespace, region: 'eu-west-1' } });
const next = (text: string) => ({ next: { text: expect.stringContaining(text) } });
const commands = (...commands: string[]) => ({ next: { commands } });
const gap = buildUnexplainedGap({ kind: 'Pod', namespace: 'shop', name: 'cart' }, 'a quoted log line');
const thrown = {
  errorType: 'Error',
  errorMessage: 'POST /v1 returned 503',
  stack: ['Error: POST /v1 returned 503', '    at a'],
};
const lambdaFinding = {
  object: { kind: awsKinds.function, name: 'api' },
  cause: { id: 'dependency.failing', title: 'Calls fail' },
  affected: [],
  evidence: [
    { role: 'context', message: 'is active' },
    {
      ref: { type: 'log', name: 'api' },
      message: `${at} dd3d29e2-18f8-41cf-87ad-7d155b522fa8 ERROR Invoke Error ${JSON.stringify(thrown).slice(0, -5)}`,
    },
  ],
  actions: [],
};
const orders = { kind: 'Deployment', name: 'orders' };
const diff = [{ path: ['env', { key: 'name', value: 'DB' }], before: 'db-1', after: 'db-2' }];
const change = toChangeView({ at, by: 'ada', object: orders, message: '', diff });
const missingVariable = {
  object: orders,
  cause: { id: 'pod.variable-missing', title: 'Required environment variable is not set' },
  affected: [],
  evidence: [{ role: 'suspect', message: 'a change', change }],
  actions: [{ message: 'Roll orders back', executable: true }],
};
const explainedBy = (...evidence: object[]) =>
  escalated({ diagnosis: { evidenceGaps: [], findings: [{ ...lambdaFinding, evidence }] } });

test.for<[string, Parts, object]>([
  [
    'a corrected cause',
    escalated({ correction: { likelyCause: 'The cache grew' } }),
    { correction: 'A user corrected the likely cause: The cache grew.' },
  ],
  [
    'a scheduled plan',
    { request: { schedule: { runAt: at, runBefore: '2026-03-01T13:00:00.000Z' } } },
    { label: 'Scheduled', done: ['"Fix" was approved by ada.'], ...next('start between 2026-03-01 12:00 UTC and') },
  ],
  [
    'an alert that has its value in its second line',
    escalated(
      {},
      {
        alerts: [{ alert: { title: 'Slow', labels: {}, description: 'Requests are slow\np99 is 4.2s\nSee the wiki' } }],
      },
    ),
    { what: 'Alert Slow fired: Requests are slow. p99 is 4.2s.' },
  ],
  [
    'two alerts with their own thresholds',
    escalated(
      {},
      {
        alerts: [{ alert: { title: 'Errors', labels: {} } }, { alert: { title: 'Age', description: '48 is over 45' } }],
      },
    ),
    { what: 'Alerts Errors, Age fired. From Age: 48 is over 45.' },
  ],
  [
    'an alarm whose metric Mendgate has read',
    escalated(
      {},
      {
        reading: { at, text: 'The metric is 6.', query: {} },
        alerts: [{ alert: { title: 'Errors', alarm: {}, description: 'Threshold Crossed: [2]' } }],
      },
    ),
    { what: 'Alert Errors fired.', now: { text: 'The metric is 6.', at } },
  ],
  [
    'a reading from before the last change',
    { ...recovered, operation: { outcome: 'done', startedAt: later }, facts: { reading: { at, text: 'It is down.' } } },
    { now: undefined },
  ],
  [
    'a reading that a later check has confirmed',
    escalated({}, { reading: { at, text: 'It is down.' }, checks: { lastAt: later } }),
    { now: { text: 'It is down.', at: later } },
  ],
  [
    'a reading from before the incident was closed',
    escalated({ status: 'closed' }, { reading: { at, text: 'It is down.' } }),
    { now: undefined },
  ],
  [
    'a known cause that followed a change',
    escalated({ openedAt: at, diagnosis: { evidenceGaps: [], findings: [missingVariable] } }),
    {
      why: 'ada set the variable DB of orders to db-2 instead of db-1 at 12:00 UTC.',
      evidence: [{ type: 'change', caption: 'Change to orders, by ada', lines: [' env[DB]', '- db-1', '+ db-2'] }],
    },
  ],
  [
    'a change without the values that the diff of an open request has',
    {
      incident: { openedAt: at, diagnosis: { evidenceGaps: [], findings: [missingVariable] } },
      proposal: { plan: { title: 'Fix', action: { id: 'change.revert' }, steps: [], reverses: {} } },
      request: { status: 'pending' },
    },
    { why: 'ada changed the variable DB of orders at 12:00 UTC.' },
  ],
  [
    'a cause with the name that its facts have',
    escalated({
      diagnosis: {
        evidenceGaps: [],
        findings: [{ ...missingVariable, evidence: [], facts: { container: 'app', variable: 'DB' } }],
      },
    }),
    { why: 'orders fails because it needs the environment variable DB.' },
  ],
  [
    'an error that Lambda has logged',
    escalated({ diagnosis: { evidenceGaps: [], findings: [lambdaFinding] } }),
    {
      why: 'Calls fail.',
      evidence: [{ type: 'log', caption: 'Log of api', lines: ['ERROR Invoke Error Error: POST /v1 returned 503'] }],
    },
  ],
  [
    'a stack that Lambda has logged as a list of frames',
    explainedBy({ ref: { type: 'log', name: 'api' }, message: `ERROR ${JSON.stringify(thrown)}` }),
    { evidence: [{ lines: ['ERROR Error: POST /v1 returned 503'] }] },
  ],
  [
    'two replicas with one error',
    explainedBy({ message: '3 restarts' }, { message: '4 restarts' }),
    { evidence: [{ caption: '3 restarts.' }] },
  ],
  [
    'a second problem',
    escalated({
      diagnosis: {
        evidenceGaps: [],
        findings: [lambdaFinding, { object: { name: 'db' }, cause: { title: 'Disk is full' } }],
      },
    }),
    { why: 'Calls fail.', also: ['db: Disk is full'] },
  ],
  [
    'an error that was summarized already',
    explainedBy({
      ref: { type: 'log', name: 'api' },
      message: 'GET /maps/fares was denied: '.padEnd(maxMessageChars, 'detail '),
    }),
    { evidence: [{ lines: [expect.stringMatching(/^GET \/maps\/fares was denied: (detail ){38}detail$/)] }] },
  ],
  [
    'an error beside a change that may have caused it',
    explainedBy({ message: 'denied' }, { role: 'weak-suspect', change, note: 'it may be unrelated' }),
    {
      why: 'Calls fail.',
      evidence: [{}, { caption: expect.stringMatching(/^A change at .* \(it may be unrelated\)$/) }],
    },
  ],
  [
    'an error beside a change that nothing links to it',
    explainedBy({ message: 'denied' }, { role: 'other-change', change }),
    { evidence: [{ caption: 'Denied.' }] },
  ],
  [
    'the remedy, and not a draft',
    escalated(
      { diagnosis: { evidenceGaps: [], findings: [missingVariable] } },
      { draft: { status: 'drafted', runbook: { name: 'orders-down' } } },
    ),
    { next: { text: 'To fix it yourself, roll orders back.' }, draft: 'orders-down' },
  ],
  [
    'an alarm whose metric stopped',
    escalated({}, { alerts: [{ noData: true, alert: { title: 'Errors', labels: {} } }] }),
    { what: 'Alert Errors fired and then had no data.' },
  ],
  [
    'a fix from before the incident was opened again',
    { ...recovered, incident: { status: 'open', remediations: [] } },
    { done: [expect.stringMatching(/^Applied "Fix".* Its checks passed at the time\.$/)] },
  ],
  ['deliveries that could not be read', escalated({ webhook: 'w' }), commands('mendgate alerts dead-letters list')],
  [
    'pods that are still starting',
    escalated({ diagnosis: { evidenceGaps: [], findings: [], starting: [{}] } }),
    { label: 'Still starting', ...next('Give the pods time') },
  ],
  [
    'a rollback that would not help',
    escalated({
      diagnosis: {
        evidenceGaps: [],
        findings: [
          {
            ...lambdaFinding,
            actions: [{ id: 'escalate', refusal: 'r', message: 'Do not roll back' }, { message: 'Correct the path' }],
          },
        ],
      },
    }),
    next('Correct the path. Do not roll back.'),
  ],
  [
    'an open pull request',
    waitingInGit('review', `review and merge ${pullRequest}`),
    { label: 'Needs a merge', links: [{ url: pullRequest }], ...next('Review and merge') },
  ],
  [
    'a merged pull request',
    waitingInGit('sync', `${pullRequest} was merged; waiting for Flux to sync`),
    { label: 'Needs a sync', ...next(`The pull request ${pullRequest} was merged`) },
  ],
  [
    'the kill switch, beside a related incident',
    { request: {}, facts: { isKillSwitchOn: true, related: ['J'] } },
    next('The kill switch is on'),
  ],
  [
    'a related incident',
    { incident: { status: 'open' }, remediation: { status: 'ended' }, facts: { related: ['J'] } },
    {
      next: {
        text: 'First check the other incident that is open for this namespace. Wait while Mendgate looks for the cause.',
        commands: ['mendgate incidents show J'],
      },
    },
  ],
  [
    'a merged incident',
    { incident: { status: 'closed', mergedInto: 'J' } },
    { label: 'Merged', ...commands('mendgate incidents show J') },
  ],
  [
    'an incident that looks healthy',
    looksHealthy,
    {
      state: 'looks_healthy',
      label: 'Looks healthy',
      done: ['Looks healthy after "Fix", at 2026-03-01 12:00 UTC.', 'It needs 45 requests.'],
      next: { text: 'No action is needed.' },
    },
  ],
  [
    'what was not measured to a channel, without the message of the verdict',
    { ...looksHealthy, facts: verified({ verdict: 'looks_healthy' }, false) },
    { done: [expect.any(String), expect.stringMatching(/^No requests were measured/)] },
  ],
  [
    'a mitigation that looks healthy',
    {
      ...looksHealthy,
      incident: { status: 'looks_healthy', isMitigated: true },
      remediation: { ...looksHealthy.remediation, recovery: 'mitigated' },
    },
    { label: 'Mitigated', done: [expect.stringMatching(/^Mitigated by "Fix"/), 'It needs 45 requests.'] },
  ],
  [
    'a recovery that may still be confirmed',
    verifying(confirming),
    {
      state: 'verifying',
      label: 'Looks healthy',
      next: { text: 'No action is needed. It needs 45 requests. A verdict is expected in 2 min.' },
    },
  ],
  [
    'to a channel when a confirmation is expected',
    verifying(confirming, false),
    { next: { text: expect.stringMatching(/^No action is needed\. To confirm .* is expected in 2 min/) } },
  ],
  [
    'to a channel when a pending verdict is expected',
    verifying({ verdict: 'pending', expectedSeconds: 40 }, false),
    { next: { text: expect.stringMatching(/verifies the fix\. A verdict is expected in 40 s/) } },
  ],
  [
    'a fix that is still failing',
    endedAs('kept'),
    { label: 'Still failing', done: [expect.stringMatching(/Result: still failing\. It stays in effect\.$/)] },
  ],
  [
    'a fix that is not verified',
    endedAs('unverified'),
    { label: 'Not verified', done: [expect.stringMatching(/Result: not verified\.$/)] },
  ],
  [
    'to a channel that a fix did harm',
    endedAs('failed', verified({ verdict: 'worse' }, false)),
    { done: [expect.stringContaining('Result: worse.')] },
  ],
  [
    'an approval by policy',
    { ...recovered, proposal: { policy: { verdict: 'allow', matched: 'Staging' } } },
    {
      done: ['Recovered after "Fix", approved by the rule "Staging", at 2026-03-01 12:00 UTC.'],
      ...next('No action is needed.'),
    },
  ],
  [
    'added replicas, after the incident is closed',
    {
      ...recovered,
      incident: { status: 'closed' },
      facts: { temporaryChanges: [{ proposal: 'p', stopgap: 'the load stays' }] },
      proposal: {
        plan: {
          title: 'Scale',
          rootCause: 'more load',
          action: { id: 'workload.scale' },
          remainingCause: 'the load stays',
          steps: [
            {
              type: 'kubernetes.patch',
              effect: 'reversible',
              ref: { namespace: 'shop' },
              changes: [{ path: '/spec/replicas' }],
            },
          ],
        },
      },
    },
    {
      next: {
        text: 'Fix the cause, or the problem can return: the load stays. Undo "Scale" when you no longer need the change.',
        commands: ['mendgate incidents undo I p'],
      },
    },
  ],
  [
    'a fix that its source does not have',
    { ...recovered, facts: { temporaryChanges: [{ proposal: 'p' }] } },
    { next: { text: 'The fix is temporary until its source has it.', commands: [] } },
  ],
  [
    'an approval whose request cannot be read',
    { ...recovered, proposal: { policy: { verdict: 'needs_approval' } } },
    { done: ['Recovered after "Fix", at 2026-03-01 12:00 UTC.'] },
  ],
  [
    'an approval that needed single-approver mode',
    { ...recovered, request: { approvedAlone: true } },
    { done: [expect.stringContaining('approved by ada in single-approver mode')] },
  ],
  [
    'a closed incident whose failed plan left a change',
    {
      incident: { status: 'closed' },
      remediation: { status: 'ended', outcome: 'failed' },
      operation: { outcome: 'failed' },
    },
    { done: [expect.stringContaining('Still in effect')], ...next('Check the changes that are still in effect') },
  ],
  [
    'symptoms for a channel, after a second investigation',
    escalated(
      {
        reasons: [
          { type: 'follow_up' },
          { type: 'evidence_gap', kind: 'unexplained', source: gap.source, problem: gap.reason },
        ],
        diagnosis: { findings: [], evidenceGaps: [gap] },
      },
      { canQuote: false },
    ),
    { why: 'Pod cart is unhealthy, and no cause was found.' },
  ],
  [
    'an ECS service',
    inAws(awsKinds.service, 'web', 'prod'),
    commands('aws ecs describe-services --services web --cluster prod --region eu-west-1'),
  ],
  [
    'a database',
    inAws(awsKinds.database, 'orders'),
    commands('aws rds describe-db-instances --db-instance-identifier orders --region eu-west-1'),
  ],
  [
    'a custom resource',
    escalated({
      cluster: 'prod',
      kubeContext: 'eu',
      resource: { kind: 'Cache.example.com', namespace: 'shop', name: 'cart' },
    }),
    commands(
      'kubectl --context eu -n shop get pods -o wide',
      'kubectl --context eu -n shop describe cache.example.com/cart',
    ),
  ],
  ['a name that the AWS CLI would load', inAws(awsKinds.queue, 'file:///etc/passwd'), commands()],
  ['a parent that is an option', inAws(awsKinds.service, 'web', '--endpoint-url'), commands()],
])('describes %s', ([, parts, expected]) => {
  expect(summarize(parts)).toMatchObject(expected);
});

describe('what was seen', () => {
  const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
  const origin = { resource: cart, from: 'cart' };
  const times = { count: 3, firstAt: '2026-03-01T11:50:00.000Z', lastAt: at, isOngoing: true };
  const error = (example: string, rest = {}): Observation => ({
    type: 'log',
    ...origin,
    example,
    severity: 'error',
    age: 'new',
    ...times,
    ...rest,
  });
  const event = (message: string, time: string, rest = {}): Observation => ({
    type: 'event',
    ...rest,
    ...origin,
    message,
    at: `2026-03-01T${time}:00.000Z`,
  });
  const latency: Observation = {
    type: 'signal',
    ...origin,
    name: 'latency',
    after: { value: 9, text: '9 s' },
    isWorse: true,
  };
  const finding = (confidence: number, message: string) => ({
    object: cart,
    cause: { id: 'test', title: 'Broken' },
    affected: [],
    confidence,
    evidence: [{ from: 'cart', message }],
    actions: [],
  });
  const show = (observations: Observation[], findings: object[] = [], facts = {}, incident = {}) =>
    summarize(
      escalated(
        { resource: cart, diagnosis: { findings, observations, evidenceGaps: [] }, status: 'open', ...incident },
        facts,
      ),
    ).seen;
  const since = '(logged 3 times since 11:50 UTC)';

  test('has room for a signal among many errors, and puts usual errors last', () => {
    const errors = ['disk', 'lock', 'queue', 'index', 'cache'].map((word) => error(`${word} failed`));
    const usual = error('no favicon', { age: 'usual' });
    const ranked = selectObservations([usual, ...errors, latency], {
      resources: [cart],
      onset: { earliest: at, latest: at },
    });
    expect(show(ranked).slice(3)).toEqual(['latency is 9 s', `index failed ${since}`]);
    expect(show([latency, usual]).at(-1)).toBe('no favicon (logged 3 times, and also before the failure)');
  });

  test('has room for failed requests if every workload logs the same error', () => {
    const shared = [...'abcdef'].map((name, index) => error(`sync ${index} failed`, { resource: { ...cart, name } }));
    const requests = error('GET /pay 503', { severity: 'failed-request' });
    const ranked = selectObservations([...shared, requests], {
      resources: [cart],
      onset: { earliest: at, latest: at },
    });
    expect(show(ranked).join()).toContain('GET /pay 503');
  });

  test('names each resource if there is more than one', () => {
    const elsewhere = error('disk failed', { resource: { kind: 'StatefulSet', namespace: 'data', name: 'db' } });
    expect(show([elsewhere, latency])).toEqual([
      `StatefulSet data/db: disk failed ${since}`,
      'Deployment cart: latency is 9 s',
    ]);
  });

  test('adds to a likely cause only what its evidence lacks and what is part of the failure', () => {
    const observations = [
      error('order 17 is locked'),
      event('Unhealthy', '11:40'),
      event('Evicted', '11:55', { isDisruption: true }),
      latency,
    ];
    const evidence = 'order 4 is locked (logged once)';
    expect(show(observations, [finding(0.9, evidence)])).toEqual(['Evicted (at 11:55 UTC)', 'latency is 9 s']);
    expect(show(observations, [finding(0.3, evidence)])).toHaveLength(3);
  });

  test('does not add a second value of a metric that the finding quotes', () => {
    expect(show([latency], [finding(0.9, 'latency is 4 s')])).toEqual([]);
  });

  test('is the headline of an incident without a cause, unless it was there before the failure', () => {
    const explain = (item: Observation) =>
      summarize(
        escalated({
          diagnosis: { findings: [], observations: [item], evidenceGaps: [] },
          reasons: [{ type: 'recorded', text: 'no cause' }],
        }),
      ).why;
    expect(explain(error('private'))).toBe(`cart: private ${since}. No cause.`);
    expect(explain(error('private', { isOngoing: false }))).toContain('No new error was seen after 12:00 UTC.');
    expect(explain(error('private', { age: 'usual' }))).toBe('No cause.');
  });

  test.each([
    ['workload.cause-unknown', {}, `cart: disk failed ${since}. Broken.`],
    ['sqs.dead-letters', {}, `cart: disk failed ${since}. Broken.`],
    ['workload.cause-unknown', { origin: 'llm' }, 'Broken.'],
    ['pod.memory-limit-exceeded', {}, 'Broken.'],
  ])('precedes a finding only if that names no cause: %s %j', (id, rest, why) => {
    const findings = [{ ...finding(0.4, 'disk failed'), cause: { id, title: 'Broken' }, ...rest }];
    const diagnosis = { findings, observations: [error('disk failed')], evidenceGaps: [] };
    const overview = summarize(escalated({ diagnosis }));
    expect(overview).toMatchObject({ why, seen: [] });
    expect(overview.evidence).toHaveLength(why === 'Broken.' ? 1 : 0);
  });

  test('is left out once the incident is over', () => {
    expect(show([latency], [], {}, { status: 'closed' })).toEqual([]);
  });
});

test('names the host of a link, and drops a link that disguises it', () => {
  const urls = ['https://wiki.test@evil.test/', 'https://:wiki.test@evil.test/', 'https://wіki.test/a'];
  const links = urls.map((url) => ({ label: 'Runbook', url }));
  expect(listExternalLinks({ links })).toEqual([
    { label: expect.stringMatching(/^Runbook \(xn--.*\.test\)$/), url: expect.stringContaining('//xn--') },
  ]);
});

test('the reason that a change cannot be undone exactly is the next step', () => {
  const refusal = 'Its earlier value was redacted: edit ConfigMap settings, and set PASSWORD';
  const actions = [
    { id: 'escalate', message: 'Ask the author' },
    { id: 'change.revert', message: `Revert it; however, ${refusal}`, refusal, source: 'history' },
  ];
  const diagnosis = { evidenceGaps: [], findings: [{ ...lambdaFinding, actions }] };
  expect(
    summarize(escalated({ reasons: [{ type: 'plans_refused', refusals: [{ refusal }] }], diagnosis })),
  ).toMatchObject({
    done: [],
    next: { text: `Ask the author. ${refusal}.` },
  });
});

test("a model's statements say why, and are not repeated as the title or a caption", () => {
  const cite = (from: string, note: string) => ({ from, note, message: `a quote of ${from}`, quotation: {} });
  const evidence = [cite('ConfigMap db', 'The pool has one connection'), cite('logs of api', 'Requests wait for it.')];
  const diagnosis = { evidenceGaps: [], findings: [{ ...lambdaFinding, origin: 'llm', evidence }] };
  expect(summarize(escalated({ diagnosis }))).toMatchObject({
    title: 'api: Calls fail',
    why: 'The pool has one connection. Requests wait for it.',
    evidence: [{ caption: 'From ConfigMap db' }, { caption: 'From logs of api' }],
  });
});

test('a title has no final period', () => {
  const findings = [{ ...lambdaFinding, cause: { id: 'llm', title: 'The pool of api is too small.' }, origin: 'llm' }];
  expect(summarize(escalated({ diagnosis: { evidenceGaps: [], findings } })).title).toBe(
    'The pool of api is too small',
  );
});

test('a message leaves out the commands of the next step, and keeps names', () => {
  const next = { text: 'Check `cart`, then `web`: `kubectl describe pod cart`.', commands: ['kubectl get pods'] };
  const overview = { ...summarize(escalated({})), next };
  const context = { incident: { status: 'escalated' as const }, overview, header: describeHeader({}, overview) };
  expect(describeIncidentMessage(context, '', at).entries.slice(-1)).toEqual([
    { label: 'Next', lines: ['Check `cart`, then `web`: [command in Mendgate].'] },
  ]);
});

test('above a plan, Now has what the next step would have warned of', () => {
  const overview = summarize({ request: {}, facts: { related: ['J'] } });
  const plan = { rootCause: 'x', evidence: [], steps: [], target: { kind: 'Deployment', name: 'cart' } };
  const proposal = { id: 'p', plan } as unknown as Proposal;
  expect(describeHeader({}, overview, proposal).now.text).toContain('the other incident');
  expect(describeHeader({}, overview).now.text).not.toContain('the other incident');
});

test("a model's finding does not explain the plan for its other finding about the same object", () => {
  const first = { ...lambdaFinding, origin: 'llm' };
  const listExplained = (title: string) =>
    summarize({
      incident: { diagnosis: { evidenceGaps: [], findings: [first] } },
      remediation: { source: { type: 'finding', finding: 'f' } },
      facts: { findings: [{ id: 'f', analysis: { ...first, cause: { ...first.cause, title } } }] },
    }).explainedProposals;
  expect([listExplained(first.cause.title), listExplained('The queue is full')]).toEqual([['p'], []]);
});

test('the reason of a plan is not quoted again as its evidence', () => {
  const plan = {
    rootCause: 'Requested by ada',
    evidence: [{ id: 'e1', from: 'request', message: 'Requested by ada' }],
  };
  expect(explainPlan(plan as Proposal['plan'])).toEqual({ why: 'Requested by ada.', evidence: [] });
});

test('a late message about an escalation does not ask for a human once the incident is closed', () => {
  const getHeading = (status: string) =>
    getEventHeading({ escalated: 'Needs a human' }, 'escalated', summarize({ incident: { status } }));
  expect([getHeading('escalated'), getHeading('closed')]).toEqual(['Needs a human', 'Closed']);
});
