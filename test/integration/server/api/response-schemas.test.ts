// @module-tag slow

import { expect, onTestFinished, test } from 'vitest';
import { type Route, type RouteId, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { appendEntry } from '../../../../src/core/llm/investigation/conversation.ts';
import { digestObservation } from '../../../../src/core/llm/investigation/quotations.ts';
import { saveRelease } from '../../../../src/core/releases/records.ts';
import { formatLoginCode } from '../../../../src/views/auth/principal.ts';
import { buildOpenApiDocument } from '../../../../src/views/openapi/document.ts';
import { getSchemaName } from '../../../../src/views/openapi/schemas.ts';
import { storeNightlyHistory } from '../../../support/builders/episodes.ts';
import { token as gitToken, startGitHost } from '../../../support/fakes/git-host.ts';
import { createSchemaLookup } from '../../../support/openapi-validation.ts';
import { buildFixRequests, startDockerStandIn } from '../../../support/probes.ts';
import { countAuditEntries, listUnauditedRoutes } from '../../../support/server/audit.ts';
import { buildClick, findLinkCode, setUpSlack, signClick, signEvent } from '../../../support/server/channels.ts';
import {
  expectProblem,
  type HttpTestServer,
  startTestServer,
  type TestRequest,
  type TestResponse,
} from '../../../support/server/http.ts';
import { enableSso } from '../../../support/server/oidc-provider.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { enableEmailSignIn, readCookie } from '../../../support/server/sign-in.ts';
import { startWithStopgap } from '../../../support/server/temporary-changes.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';
import { buildTwoFixScenario } from '../../../support/server/two-fixes.ts';
import { inAssistantMode } from '../../../support/server/user-steps.ts';
import { propose } from '../../../support/submitted-plans.ts';

const getRoute = (id: RouteId): Route => {
  const route = routes.find((route) => route.id === id);
  if (route === undefined) throw new Error(`unknown route ${id}`);
  return route;
};

const getDocumentedSchema = createSchemaLookup(buildOpenApiDocument(routes));

/** Calls routes by ID, validates each response against the route definition and tracks coverage. */
function createValidatingClient(server: HttpTestServer) {
  const covered = new Set<string>();
  const audited = new Set<string>();
  const validate = (id: RouteId, response: TestResponse, status: number = 200): TestResponse => {
    const route = getRoute(id);
    expect(response.status, id).toBe(status);
    expect(route.statuses, id).toContain(response.status);
    expect(response.headers.etag !== undefined, `${id} ETag`).toBe(route.etag === true);
    const json = /json/.test(String(response.headers['content-type']));
    const body = json ? JSON.parse(response.bytes.toString()) : new Uint8Array(response.bytes);
    const parsed = route.response.safeParse(body);
    expect(parsed.error?.issues ?? [], id).toEqual([]);
    // The schema must not strip or coerce any field.
    if (json) expect(parsed.data, id).toEqual(body);
    // The OpenAPI document must accept the same response.
    const name = getSchemaName(route.response);
    if (name !== undefined)
      expect(getDocumentedSchema(name).safeParse(body).error?.issues ?? [], `${id} in OpenAPI`).toEqual([]);
    covered.add(id);
    return response;
  };
  const call = async (
    id: RouteId,
    params: Record<string, string> = {},
    { status, ...request }: TestRequest & { status?: number } = {},
  ): Promise<TestResponse> => {
    const { method, path } = getRoute(id);
    const [resolvedPath = '', query = ''] = [
      path.replace(/:(\w+)/g, (_, name: string) => params[name] ?? name),
      params.query,
    ];
    const entries = await countAuditEntries(server);
    const response = await server.send(method, resolvedPath + query, { as: 'owner', ...request });
    if ((await countAuditEntries(server)) > entries) audited.add(id);
    return validate(id, response, status);
  };
  return { covered, audited, validate, call };
}

/** The releases of the demo cluster are not judged. Returns the ID of one that is stored all the same. */
async function addRelease({ ports, now }: HttpTestServer): Promise<string> {
  const [id, at] = ['0'.repeat(20), now()];
  const identity = { id, tenant, cluster: 'demo', resource: { kind: 'Deployment', namespace: 'shop', name: 'web' } };
  const history = { at, startedAt: at, comparedWith: at, changes: [], earlierChanges: [] };
  await saveRelease(ports.store, undefined, { ...identity, ...history, verdict: 'healthy', rollsOut: true }, at);
  return id;
}

test('every route returns its declared response, and every change is audited', async () => {
  const docker = await startDockerStandIn({ db: { Status: 'exited' } });
  const server = await startTestServer({
    wrapPorts: docker.wrapPorts,
    usersWithEmail: ['ada'],
    scenario: buildTwoFixScenario(),
  });
  const { covered, audited, validate, call } = createValidatingClient(server);
  for (const id of ['health', 'healthz', 'readyz', 'api-health', 'get-config', 'get-openapi', 'get-me'] as const)
    await call(id);
  for (const id of [
    'get-features',
    'list-incidents',
    'list-approvals',
    'list-dead-letters',
    'get-kill-switch',
  ] as const)
    await call(id);

  validate('receive-webhook', await server.deliver(server.alertPayload()), 202);
  const first = await server.openApprovalRequest();
  const select = async (request: typeof first, action: string) => {
    await call(
      'select-alternative',
      { approvalRequest: formatApprovalName(request) },
      { body: { action, planHash: request.planHash } },
    );
    server.advance(1);
    return server.until('the alternative plan', () => findPendingApproval(server));
  };
  const original = await select(first, 'workload.set-resources');
  const edit = { planHash: original.planHash, params: { memoryLimit: '192Mi' } };
  for (const id of ['check-edit', 'edit-plan'] as const)
    await call(id, { approvalRequest: formatApprovalName(original) }, { body: edit });
  server.advance(1);
  const edited = await server.until('the edited plan', () => findPendingApproval(server));
  const scope = { incident: edited.incident, approvalRequest: formatApprovalName(edited) };
  await call('list-pending-actions', scope);
  const decision = { verdict: 'approved', planHash: edited.planHash, confirm: true };
  await call('answer-pending-action', scope, {
    body: { name: 'review_resolution', approvalRequest: scope.approvalRequest, decision },
  });
  await call('cancel-execution', scope, { body: {} });
  await server.drain();
  await call('run-incident-command', scope, { body: { command: 'investigate' } });
  server.advance(1);
  // A revert cannot become a runbook.
  const revert = await server.until('a new plan', () => findPendingApproval(server));
  const approvalRequest = await select(revert, 'workload.set-resources');
  const { incident } = approvalRequest;
  const name = `${incident}.${approvalRequest.id}`;
  const readIncident = async () => {
    await call('list-incidents', { query: '?limit=1' });
    const page = await call('get-incident', { incident });
    await call('get-incident-log', { incident });
    await call('list-llm-calls', { incident });
    await call('get-postmortem', { incident });
    await call('get-incident-durations', { incident });
    await call('get-llm-usage');
    await call('list-llm-models');
    await call('test-llm-model', {}, { body: { tier: 'cheap' } });
    await call('get-incident-approvals', { incident });
    await call('get-incident-state', { incident });
    await call('get-incident-proposals', { incident });
    await call('list-approvals');
    await call('get-approval', { approvalRequest: name });
    return page;
  };
  const page = (await readIncident()).body as { alerts: { id: string }[] };
  await call('create-websocket-ticket');

  // An on-demand diagnosis finds the same problem without an alert.
  const diagnosis = await call('create-diagnosis', {}, { body: { cluster: 'demo', namespace: 'shop' }, status: 201 });
  await call('get-diagnosis', { diagnosis: String(diagnosis.body.id) });
  const reports = (await call('list-diagnoses')).body.items as { id: string; findings: number }[];
  expect(reports).toMatchObject([{ id: diagnosis.body.id, findings: 1 }]);
  const [, , pod = ''] = /pod\/(\w+)\/([\w-]+)/.exec(JSON.stringify(diagnosis.body)) ?? [];
  const state = await call('get-pod', { cluster: 'demo', namespace: 'shop', pod });
  expect(state.body).toMatchObject({ name: pod, ready: false });
  await call('list-incident-evidence', { incident });
  await call('export-incident-snapshot', { incident });
  await call('get-alert-raw', { incident, alert: page.alerts[0]?.id ?? '' });

  const [, link] = /\/decide#(\S+)/.exec(server.mailbox[0]?.text ?? '') ?? [];
  const open = () => call('open-link', {}, { as: undefined, body: { link } });
  await open();

  const question = { verdict: 'need_more_info', planHash: approvalRequest.planHash, reason: 'Who owns this?' };
  await call('submit-decision', { approvalRequest: name }, { body: question });
  await readIncident();
  await call('answer-question', { approvalRequest: name }, { body: { message: 'Ada does.' } });
  await readIncident();
  const refused = await server.send('POST', `/api/v1/proposals/${incident}.${approvalRequest.proposal}/run`, {
    as: 'owner',
  });
  expectProblem(refused, 403, 'Forbidden');
  // This route has no success response.
  expect(getRoute('run-proposal').statuses).toEqual([]);
  covered.add('run-proposal');
  const staleDecision = {
    verdict: 'rejected',
    approvalRequests: [{ approvalRequest: name, planHash: '0'.repeat(64) }],
  };
  await call('submit-batch-decision', { incident }, { body: staleDecision });
  server.advance(1);
  await call(
    'submit-decision',
    { approvalRequest: name },
    { body: { verdict: 'approved', planHash: approvalRequest.planHash, seenComments: 2 } },
  );
  await server.until('the incident to end', () => findEndedIncident(server));
  await readIncident();
  await open();

  const observation = { id: 'o1', type: 'cluster', from: 'events', text: 'BackOff' } as const;
  const at = server.now();
  const conversation = { tenant: 'default', incident, conversation: 'c' };
  await appendEntry(server.ports.store, conversation, { position: 0, now: at, until: at }, async () => ({
    type: 'message',
    id: 'm',
    at,
    seconds: 0,
    task: 'investigation',
    input: '{}',
    observations: [observation],
  }));
  await call('list-conversations', { incident });
  await call('get-observation', { incident, observation: digestObservation(observation) });
  await call('ask-question', { incident }, { body: { text: 'What changed?' }, status: 202 });
  await call('list-questions', { incident });
  const asked = await call('ask-private-question', {}, { body: { text: 'Is cart healthy?' }, status: 202 });
  await server.drain();
  await call('list-private-threads');
  await call('get-private-thread', { thread: String(asked.body.thread) });
  const gitHost = await startGitHost('deploy', { 'README.md': '' });
  onTestFinished(gitHost.stop);
  await call(
    'connect-repository',
    { repository: 'deploy' },
    { body: { provider: 'github', url: gitHost.url, token: gitToken } },
  );
  await call('list-repositories');
  await call('get-repository', { repository: 'deploy' });
  await call('test-repository', { repository: 'deploy' });
  await call('disconnect-repository', { repository: 'deploy' });
  await call('get-knowledge-graph');
  await call('run-incident-command', { incident }, { body: { command: 'acknowledge' } });
  await call('submit-triage-feedback', { incident }, { body: { triage: {} } });
  await call('put-credential', { credential: 'api' }, { body: { type: 'token', value: 'planted' } });
  await call('put-connection', { connection: 'api' }, { body: { type: 'http', url: 'http://127.0.0.1:1' } });
  const source = { source: 'metrics' };
  await call('put-evidence-source', source, { body: { config: { type: 'prometheus', url: 'http://127.0.0.1:1' } } });
  await call('list-evidence-sources');
  await call('get-evidence-source', source);
  await call('test-evidence-source', source);
  await call('check-alert-coverage', {}, { body: {} });
  await call('preview-requests', {}, { body: { target: { kind: 'Workload', namespace: 'shop', name: 'cart' } } });
  await call('delete-evidence-source', source);
  const slack = await setUpSlack(server);
  const channel = { channel: 'ops' };
  await call('put-channel', channel, { body: { type: 'slack', credential: 'channel-ops', conversation: 'C100' } });
  await call('get-channel', channel);
  await call('test-channel', channel);
  await call('list-channels');
  const click = signClick(buildClick('UOWNER', { action_id: 'approved', value: '' }), server.now());
  await call('receive-slack-interaction', { tenant: 'default', credential: 'channel-ops' }, click);
  await call('receive-slack-event', { tenant: 'default', credential: 'channel-ops' }, signEvent({}, server.now()));
  await call('link-slack', {}, { body: { code: findLinkCode(slack) } });
  await call('get-slack-link');
  await call('unlink-slack');
  await call('delete-channel', channel);
  await call('get-credential', { credential: 'api' });
  await call('list-credentials');
  await call('get-connection', { connection: 'api' });
  await call('list-connections');
  await call('test-connection', { connection: 'api' });
  await call('delete-connection', { connection: 'api' });
  await call('delete-credential', { credential: 'api' });
  const silence = { match: { title: 'Noise' }, comment: 'Load test', durationSeconds: 60 };
  const { body: silenced } = await call('create-silence', {}, { body: silence, status: 201 });
  await storeNightlyHistory(server.ports.store, server.now());
  const sample = { query: '?dataset=demo' };
  for (const id of ['list-episodes', 'get-help-report', 'get-learning-metrics', 'get-patterns'] as const)
    await call(id, sample);
  const [sampleStrategy] = (await call('list-strategies', sample)).body.items as { id: string }[];
  const [suggestion] = (await call('list-autonomy', sample)).body.items as { id: string }[];
  await call('set-autonomy', { strategy: suggestion?.id ?? '' }, { body: { granted: false } });
  const strategy = sampleStrategy?.id ?? '';
  const [, previous] = (await call('list-strategy-versions', { strategy })).body.items as { version: number }[];
  await call('roll-back-strategy', { strategy }, { body: { version: previous?.version } });
  await call('get-loop-status', { incident });
  await call('simulate-reflection', {}, { body: { errorType: 'OOMKilled', success: false, resolutionSeconds: 45 } });
  const failingPod = { cluster: 'demo', namespace: 'shop', pod: 'web-0', errorType: 'OOMKilled' };
  await call('process-error', {}, { body: failingPod, status: 202 });
  await call('get-strategy', { strategy: sampleStrategy?.id ?? '' });
  await call('list-silences');
  await call('preview-silence', {}, { body: { match: silence.match } });
  await call('report-deployment', {}, { body: { namespace: 'shop', workload: 'cart', version: 'v2' }, status: 201 });
  await call('list-changes');
  await call('find-latest-release', {}, { body: { resource: { kind: 'Workload', namespace: 'shop', name: 'cart' } } });
  await call('get-release', { release: await addRelease(server) });
  await call('list-releases');
  await call('save-manifest', {}, { body: { source: '{ name: shop, services: [{ name: web, container: web }] }' } });
  const { body: queued } = await call('start-probe-run', { manifest: 'shop' }, { status: 202 });
  const probeRun = { manifest: 'shop', run: String(queued.id), file: 'report.html' };
  await server.drain();
  await call('enhance-probe-run', probeRun, { status: 202 });
  for (const id of [
    'list-manifests',
    'get-manifest',
    'list-probe-runs',
    'get-probe-run',
    'get-probe-file',
    'delete-manifest',
  ] as const)
    await call(id, probeRun);
  const { document: policy } = (await call('get-setting', { name: 'policy' })).body;
  await call('simulate-policy', {}, { body: { alert: { title: 'Slow' } } });
  await call('replay-policy', {}, { body: { policy } });
  await call('validate-runbook', {}, { body: { source: 'name: [' } });
  await call('save-runbook', {}, { body: { source: manualRunbook } });
  await call('activate-runbook', { runbook: 'mail-queue' }, { body: { version: 1 } });
  const { body: started } = await call('start-execution', {}, { body: { runbook: 'mail-queue' }, status: 202 });
  await server.drain();
  const [execution] = (await call('list-executions')).body.items as { id: string }[];
  await call('get-execution', { incident: String(started.incident), execution: String(execution?.id) });
  for (const id of ['list-runbooks', 'get-runbook', 'diff-runbook', 'deactivate-runbook', 'archive-runbook'] as const)
    await call(id, { runbook: 'mail-queue' });
  await call('draft-runbook', { incident }, { body: {}, status: 202 });
  await call('get-runbook-draft', { incident });
  await server.drain();
  const { draft } = (await call('get-runbook-draft', { incident })).body as { draft: { runbook: { name: string } } };
  await call('share-runbook', { runbook: draft.runbook.name });
  await call('list-suppressed-alerts');
  await call('expire-silence', { silence: String(silenced.id) });
  await call('create-incident', {}, { body: { title: 'Slow checkout', cluster: 'demo' }, status: 202 });

  for (const setting of [
    'policy',
    'workflow',
    'recovery',
    'diagnosis',
    'guardrails',
    'triage',
    'history',
    'suppression',
    'drafting',
  ]) {
    const { body, headers } = await call('get-setting', { name: setting });
    const edit = { body: body.document, headers: { 'if-match': String(headers.etag) } };
    expect(getRoute('put-setting').body?.safeParse(body.document).success, setting).toBe(true);
    await call('put-setting', { name: setting }, edit);
    expect((await call('get-setting', { name: setting })).body.version).toBe(1);
  }
  await call('list-setting-versions', { name: 'policy' });
  await call('get-setting-version', { name: 'policy', version: '1' });
  await call('restore-setting', { name: 'policy' }, { body: { restore: 0 }, headers: { 'if-match': '"1"' } });
  const note = {
    note: String((await call('save-note', {}, { body: { service: 'ledger', text: 'Ask first.' } })).body.id),
  };
  await call('list-notes');
  await call('get-note', note);
  await call('delete-note', note);
  await call('put-kill-switch', {}, { body: { stopped: true } });
  await call('put-kill-switch', {}, { body: { stopped: true } });
  await call('get-kill-switch');
  await call('get-backlog');
  await call('get-checklist');
  await call('get-test-alert', { delivery: '0'.repeat(26) });

  await server.deliver('{"alerts": [');
  await server.drain();
  const [deadLetter] = (await call('list-dead-letters')).body.items as { id: string }[];
  const deadLetterParams = { deadLetter: deadLetter?.id ?? '' };
  await call('get-dead-letter', deadLetterParams);
  await call('replay-dead-letter', deadLetterParams, { body: server.alertPayload(), status: 202 });
  await call('get-dead-letter', deadLetterParams);

  await call('list-users');
  const ada = await call('get-user', { user: 'ada' });
  await call(
    'update-user',
    { user: 'ada' },
    { body: { email: 'ada@example.com' }, headers: { 'if-match': String(ada.headers.etag) } },
  );
  const eve = { id: 'eve', name: 'Eve', roles: ['viewer'] };
  await call('add-user', {}, { body: eve, status: 201 });
  const signIn = (await call('create-sign-in-link', { user: 'eve' }, { status: 201 })).body as { link: string };
  const consoleHeaders = { origin: server.address, 'x-mendgate': 'console' };
  const code = signIn.link.split('#')[1];
  const { headers } = await call('create-session', {}, { body: { code }, headers: consoleHeaders });
  const [cookie = ''] = String(headers['set-cookie']).split(';');
  const login = { id: 'a'.repeat(64), code: formatLoginCode('a'.repeat(64)), name: 'laptop' };
  await call('confirm-login', {}, { as: undefined, body: login, headers: { ...consoleHeaders, cookie }, status: 201 });
  enableEmailSignIn(server);
  await call('request-sign-in-email', {}, { body: { email: 'a@example.com' }, headers: consoleHeaders, status: 202 });
  const provider = await enableSso(server, { roles: ['sre=viewer'] });
  const redirect = await call('start-sso', {}, { headers: consoleHeaders });
  const callback = { query: await provider.authorize(String(redirect.body.url), { sub: 'sam', groups: ['sre'] }) };
  await call('complete-sso', {}, { body: callback, headers: { ...consoleHeaders, cookie: readCookie(redirect) } });
  await call('delete-session', {}, { as: undefined, headers: { ...consoleHeaders, cookie } });
  await call('delete-session');
  const created = await call('create-token', {}, { body: { name: 'ci' }, status: 201 });
  await call('list-tokens');
  await call('revoke-token', { token: String(created.body.id) });
  const webhook = { id: 'dogs', source: 'alertmanager', auth: { kind: 'bearer' }, cluster: 'demo' };
  await call('add-webhook', {}, { body: webhook, status: 201 });
  await call('update-webhook', { webhook: 'dogs' }, { body: { cluster: 'demo' } });
  await call('rotate-webhook-secret', { webhook: 'dogs' });
  await call('test-webhook', { webhook: 'dogs' }, { body: {}, status: 202 });
  await call('list-webhooks');
  await call('get-webhook', { webhook: 'dogs' });
  await call('set-webhook-status', { webhook: 'dogs' }, { body: { disabled: true } });
  await call('remove-webhook', { webhook: 'dogs' });

  const part = await call('upload-knowledge-part', {}, { body: 'Restart the ledger.', status: 201 });
  const job = await call(
    'create-knowledge-job',
    {},
    { body: { files: [{ path: 'a.md', parts: [part.body.id] }] }, status: 202 },
  );
  await call('add-knowledge-document', {}, { body: { path: 'b.md', text: 'Drain the node.' }, status: 202 });
  await server.drain();
  await call('list-knowledge-jobs');
  await call('get-knowledge-job', { job: String(job.body.id) });
  await call('search-knowledge', {}, { body: { text: 'ledger' } });
  const [{ id: document }] = (await call('list-knowledge-documents')).body.items as [{ id: string }];
  await call('get-knowledge-document', { document });
  await call('list-knowledge-chunks', { document });
  await call('list-knowledge-files');
  await call('remove-knowledge-file', {}, { body: { path: 'b.md' }, status: 202 });
  await call('remove-knowledge-document', { document }, { status: 202 });
  await call('start-knowledge-embeddings', {}, { status: 202 });
  await call('get-knowledge-embeddings');

  const proposals = [propose('workload.restart', 'web')];
  await call('submit-proposals', {}, { body: { cluster: 'demo', namespace: 'shop', proposals }, status: 202 });

  await call('start-demo', {}, { body: { scenario: 'probe' } });

  const [fix] = await buildFixRequests(server.ports, [{ name: 'db', container: 'db' }]);
  await call('submit-service-fix', {}, { body: { ...fix }, status: 202 });

  await call('create-project', {}, { body: { id: 'project' }, status: 201 });
  await call('create-tenant', {}, { body: { id: 'tenant', owner: { id: 'ana' } }, status: 201 });
  await call('replace-tenant-link', {}, { status: 201 });
  const subject = 's-bea';
  await call('create-tenant', {}, { body: { id: 'linked', owner: { id: 'bea', subject } }, status: 201 });
  await call('release-subject', { tenant: 'linked' }, { body: { subject } });
  for (const kind of ['project', 'tenant'] as const) {
    await call(`list-${kind}s`);
    const { etag = '' } = (await call(`get-${kind}`)).headers;
    await call(`update-${kind}`, {}, { body: {}, headers: { 'if-match': etag } });
  }
  await call('delete-project');
  await call('list-clusters');
  await call('test-cluster', { cluster: 'demo' }, { body: {} });
  const scan = await call('investigate-namespace', {}, { body: { namespace: 'shop' }, status: 202 });
  await call('get-investigation', { incident: String(scan.body.id) });

  // The incident above must recover, so another server has the plan that is kept and undone.
  const second = await startTestServer();
  const controls = createValidatingClient(second);
  const kept = await second.openApprovalRequest();
  await second.decide(kept, { as: 'ada', body: { verdict: 'approved', planHash: kept.planHash } });
  await second.untilApplied();
  await controls.call('stop-verification', { incident: kept.incident }, { body: { type: 'keep' }, status: 202 });
  await second.until('the incident to end', () => findEndedIncident(second));
  await controls.call('request-plan', { incident: kept.incident }, { body: { type: 'undo' }, status: 202 });
  const third = await startTestServer();
  const erasure = createValidatingClient(third);
  const rejected = await third.openApprovalRequest();
  await third.decide(rejected, { as: 'ada', body: { verdict: 'rejected', planHash: rejected.planHash } });
  await third.until('the incident to end', () => findEndedIncident(third));
  await erasure.call('run-incident-command', { incident: rejected.incident }, { body: { command: 'close' } });
  await erasure.call('erase-incident', { incident: rejected.incident }, { body: {}, status: 202 });
  const assistant = await startTestServer({ config: inAssistantMode });
  const userSteps = createValidatingClient(assistant);
  const suggested = await assistant.openApprovalRequest();
  for (const id of ['take-steps', 'report-steps'] as const)
    await userSteps.call(
      id,
      { approvalRequest: formatApprovalName(suggested) },
      { body: { planHash: suggested.planHash } },
    );

  const { server: scaled, change } = await startWithStopgap();
  const temporary = createValidatingClient(scaled);
  await temporary.call('list-temporary-changes');
  const accept = { body: { command: 'accept' } };
  await temporary.call('run-temporary-change-command', { incident: change.incident, change: change.id }, accept);

  for (const client of [controls, erasure, userSteps, temporary]) {
    for (const id of client.covered) covered.add(id);
    for (const id of client.audited) audited.add(id);
  }

  const uncovered = routes.map((route) => route.id).filter((id) => !covered.has(id));
  expect.soft(uncovered, 'add a call for each of these routes').toEqual([]);
  expect(listUnauditedRoutes(audited), 'write an audit entry, or add an exemption in support/audit.ts').toEqual([]);
});

test('readiness checks return 503 if the store is unreachable', async () => {
  let broken = false;
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      store: {
        ...ports.store,
        get: (key) => (broken ? Promise.reject(new Error('disk failure')) : ports.store.get(key)),
      },
    }),
  });
  const { call } = createValidatingClient(server);
  broken = true;
  const { body } = await call('readyz', {}, { status: 503 });
  expect(body).toMatchObject({ ok: false, dependencies: { store: expect.stringContaining('disk failure') } });
  await call('api-health', {}, { status: 503 });
  await call('healthz');
});

test('lists return a cursor until the last page', async () => {
  const server = await startTestServer();
  const { validate } = createValidatingClient(server);
  for (const body of ['[', '{', '"']) await server.deliver(body);
  await server.drain();
  const seen: string[] = [];
  let cursor: string | null = '';
  while (cursor !== null) {
    const query = cursor === '' ? '?limit=2' : `?limit=2&cursor=${encodeURIComponent(cursor)}`;
    const { body } = validate(
      'list-dead-letters',
      await server.send('GET', `/api/v1/dead-letters${query}`, { as: 'vera' }),
    );
    seen.push(...(body.items as { id: string }[]).map(({ id }) => id));
    cursor = body.cursor as string | null;
  }
  expect(new Set(seen).size).toBe(3);
});
