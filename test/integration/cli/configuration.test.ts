// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import { sectionNames } from '../../../src/contracts/configuration/document.ts';
import { applyChanges, openTarget, planConfiguration } from '../../../src/runtime/local/configuration.ts';
import { parseConfiguration } from '../../../src/shared/configuration/parse.ts';
import { buildSample, exportedSecrets, sampleSecrets } from '../../support/configuration.ts';
import { startGitHost } from '../../support/fakes/git-host.ts';
import { createTempDir, mendgate, repoPath } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tokenFor } from '../../support/server/test-server.ts';

const testUsers = 'users: {ada: {role: approver}, bob: {role: approver}, vera: {role: viewer}}\n';
const webhook = 'webhooks: {alerts: {source: alertmanager, secretEnv: ALERTS_SECRET}}\n';

/** Starts a server. Every output of its commands is checked for secrets. */
async function startInstallation() {
  for (const [name, value] of Object.entries({ ...sampleSecrets, ...exportedSecrets })) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = await startTestServer();
  const directory = createTempDir();
  const login = { data: directory, server: server.address, token: tokenFor('owner') };
  const run = async (...args: string[]) => {
    const result = await mendgate('config', '--server', server.address, '--token', login.token, ...args);
    for (const secret of [...Object.values(sampleSecrets), 'hunter2', 'sign-in#'])
      expect(result.stdout + result.stderr).not.toContain(secret);
    return result;
  };
  const apply = (text: string, ...options: string[]) => {
    writeFileSync(join(directory, 'f.yaml'), text);
    return run('apply', join(directory, 'f.yaml'), ...options);
  };
  return {
    server,
    api: createApiClient(login),
    apply,
    export: async () => (await run('export')).stdout,
    /** Applies a document that must succeed. */
    async change(text: string, ...options: string[]) {
      const result = await apply(text, '--yes', ...options);
      expect(result.code, result.stderr).toBe(0);
      return result;
    },
    isAccepted: async (secret: string) =>
      (
        await server.deliver(
          {},
          { path: '/webhooks/alertmanager/alerts', headers: { authorization: `Bearer ${secret}` } },
        )
      ).status !== 401,
  };
}

async function createSample(): Promise<string> {
  const host = await startGitHost('ledger', { 'deploy/app.yaml': '' });
  onTestFinished(host.stop);
  return buildSample({ cluster: 'demo', gitUrl: host.url, now: Date.now() });
}

test('an export of every section gives the same export on an empty installation, and a second apply writes nothing', async () => {
  const [first, second, sample] = [await startInstallation(), await startInstallation(), await createSample()];
  await first.change(sample);
  // What only the console and the API can create must be exported too.
  await first.api.call('update-webhook', { params: { webhook: 'generic' }, body: { mapping: 'payload.alerts' } });
  await first.api.call('set-webhook-status', { params: { webhook: 'splunk' }, body: { disabled: true } });
  const startsAt = new Date().toISOString();
  const silence = { match: { title: 'Backup' }, comment: 'no', startsAt, durationSeconds: 2_000_000 };
  await first.api.call('create-silence', { body: { ...silence, weekly: { days: [0], from: '01:00', to: '02:00' } } });
  await first.api.call('create-silence', { body: { ...silence, comment: 'Only today' } });

  const exported = await first.export();
  const document = parse(exported);
  expect(Object.keys(document)).toEqual(sectionNames);
  expect(Object.keys(document.webhooks)).toEqual(['generic', 'ledger-alerts', 'splunk']);
  expect(Object.keys(document.silences)).toHaveLength(2);
  expect(document.settings).toEqual(parse(sample).settings);
  expect(parse(exported, { version: '1.1' })).toEqual(document);
  const schema = JSON.parse(readFileSync(repoPath('docs/reference/configuration.schema.json'), 'utf8'));
  const validate = new Ajv({ strict: false, validateFormats: false }).compile(schema);
  const results = [document, parse(sample), { settings: { workflow: { maxAttempt: 2 } } }].map((item) =>
    validate(item),
  );
  expect(results).toEqual([true, true, false]);

  await second.change(exported);
  expect(await second.export()).toBe(exported);
  const rows = [first, second].map(({ server }) => server.rowCounts());
  vi.unstubAllEnvs();
  expect((await second.change(exported, '--prune')).stdout).toBe('No changes.\n');
  expect((await first.change(sample)).stdout).toMatch(/^Kept, because only --prune deletes: .*\nNo changes\.\n$/);
  expect([first, second].map(({ server }) => server.rowCounts())).toEqual(rows);
});

test('only --prune deletes, and it leaves the owner, the built-in webhooks and the kill switch', async () => {
  const installation = await startInstallation();
  const { api, change } = installation;
  await change(await createSample());
  await api.call('put-kill-switch', { body: { stopped: true } });
  const exported = await installation.export();
  await change('{}');
  expect((await installation.apply('{}', '--prune', '--dry-run')).stdout).toContain('delete channels.ledger-chat');
  expect((await installation.apply('{}', '--prune')).stderr).toContain('--yes');
  expect(await installation.export()).toBe(exported);

  await change('{}', '--prune');
  expect(await installation.export()).toBe('{}\n');
  expect((await api.call('get-me')).roles).toEqual(['owner']);
  expect((await api.listAll('list-webhooks')).map(({ id }) => id)).toContain('alertmanager');
  expect((await api.call('get-kill-switch')).stopped).toBe(true);
});

test('all problems are reported with their lines and keys, and nothing changes', async () => {
  const { server, apply } = await startInstallation();
  vi.stubEnv('SHORT', 'hunter2');
  const lines: [line: string, problem?: string][] = [
    ['users:'],
    ['  valid: {role: viewer}'],
    ['  owner: {role: viewer}', 'users.owner.role: must be owner'],
    ['  eve: {role: viewer, projects: [gone]}', 'users.eve.projects.0: names projects.gone, which does not exist'],
    ['projects:'],
    ['  a: {scopes: [{cluster: prd}]}', 'projects.a.scopes.0.cluster: no cluster named prd'],
    ['  b: {scopes: [{cluster: prd}]}', 'projects.b: prd belongs to project a'],
    ['webhooks:'],
    ['  a: {source: grafana, secretEnv: SHORT}', 'webhooks.a.secretEnv: the value of SHORT must be 16 to 512'],
    ['  grafana: {source: grafana, secretEnv: ALERTS_SECRET}', 'webhooks.grafana: is the name of a built-in webhook'],
    ['channels:'],
    ['  pager:'],
    ['    type: pagerduty'],
    ['    tokenEnv: UNSET', 'channels.pager.tokenEnv: the secret UNSET is not set'],
    ['evidenceSources:'],
    ['  metrics: {config: {type: prometheus, url: 7}}', 'evidenceSources.metrics.config.url: '],
    ['settings:'],
    ['  workflow: {approvals: {low: 5}}', 'settings.workflow.approvals.low: 5 approvals are required, but at most 2'],
    ['  policy:'],
    ['    freezes: []'],
    ['    irreversible_actions: [reboot]', 'settings.policy.irreversible_actions.0: the action is never "reboot"'],
    ['runbooks:'],
    ['  wipe:'],
    ['    source: |'],
    ['      name: wipe'],
    ['      titel: Wipe', 'runbooks.wipe.source: titel: unknown field'],
  ];
  const rows = server.rowCounts();
  const { code, stdout, stderr } = await apply(lines.map(([line]) => line).join('\n'), '--yes');
  for (const [index, [, problem]] of lines.entries())
    if (problem) expect.soft(stderr).toContain(`f.yaml:${index + 1}: ${problem}`);
  expect({ code, stdout, rows: server.rowCounts() }).toEqual({ code: 2, stdout: '', rows });
});

test('pruning is refused if it would break a reference, or leave no owner who can sign in', async () => {
  const { api, apply, change } = await startInstallation();
  const connection = 'connections: {api: {type: http, url: "https://example.com", credential: key}}\n';
  await change(`${connection}credentials: {key: {type: token, valueEnv: PAGER_KEY}}`);
  expect((await apply(connection, '--prune', '--yes')).stderr).toContain(
    'key, which is not declared, and would be deleted',
  );

  // Only a local server's first tenant has a built-in owner.
  const target = { ...(await openTarget(api)), tenant: 'other' };
  const { document } = parseConfiguration(testUsers, 'f.yaml');
  const { problems, changes } = await planConfiguration(target, document, { shouldPrune: () => true });
  expect(problems).toEqual([{ path: ['users', 'owner'], message: expect.stringContaining('must stay an owner') }]);
  expect(changes.filter(({ section }) => section === 'users')).toEqual([]);
});

test('a file restores no access that an owner has revoked', async () => {
  const { api, apply, change, isAccepted } = await startInstallation();
  await change(`${webhook}projects: {shop: {}}`);
  const params = { webhook: 'alerts' };
  await api.call('update-user', { params: { user: 'ada' }, body: { roles: [] }, ifMatch: '"1"' });
  await api.call('update-user', { params: { user: 'bob' }, body: { projects: ['shop'] }, ifMatch: '"1"' });
  const users = await change(testUsers);
  expect(users.stderr).toMatch(
    /users\.ada: was removed on the server, and stays removed.*\n.*users\.bob: stays limited/,
  );
  expect((await api.listAll('list-users')).slice(0, 2)).toMatchObject([{ signIn: 'removed' }, { projects: ['shop'] }]);

  const { secret = '' } = await api.call('rotate-webhook-secret', { params, query: { revoke: 'true' } });
  await change(webhook.replace('source:', 'cluster: other, source:'));
  expect([await isAccepted(sampleSecrets.ALERTS_SECRET), await isAccepted(secret)]).toEqual([false, true]);
  const attempts = [
    await apply(webhook, '--yes', '--update-secret', 'ALERTS_SECRET'),
    await apply(webhook.replace('alertmanager', 'grafana'), '--yes'),
  ];
  for (const { stderr } of attempts) expect(stderr).toContain('webhooks.alerts: this secret was revoked');
  expect([await isAccepted(sampleSecrets.ALERTS_SECRET), await isAccepted(secret)]).toEqual([false, true]);
  await api.call('set-webhook-status', { params, body: { disabled: true } });
  expect((await change(webhook)).stderr).toContain('stays disabled');
  expect(await isAccepted(secret)).toBe(false);
  await api.call('remove-webhook', { params });
  expect((await change(webhook)).stderr).toContain('webhooks.alerts: was removed');
  expect(await isAccepted(sampleSecrets.ALERTS_SECRET)).toBe(false);
});

test('a file stores no token that an owner has removed or replaced, until an owner stores it again', async () => {
  const { api, apply, change } = await startInstallation();
  const sample = await createSample();
  await change(sample);
  const pager = { credential: 'channel-ledger-pager' };
  const storeKey = (value: string) => api.call('put-credential', { params: pager, body: { type: 'token', value } });
  await storeKey('the-key-after-the-leak');
  await api.call('delete-evidence-source', { params: { source: 'ledger-metrics' } });
  await api.call('delete-channel', { params: { channel: 'ledger-chat' } });
  await api.call('delete-credential', { params: { credential: 'channel-ledger-chat' } });
  const params = { repository: 'ledger' };
  const { provider, url } = await api.call('get-repository', { params });
  await api.call('connect-repository', { params, body: { provider, url, reading: null } });
  const listRefused = async () => {
    const { stderr } = await apply(sample, '--yes', '--update-secret', 'PAGER_KEY');
    return [...stderr.matchAll(/(\S+): an owner has removed or replaced this secret/g)].map(([, entry]) => entry);
  };
  const others = ['channels.ledger-chat', 'evidenceSources.ledger-metrics', 'repositories.ledger'];
  expect(await listRefused()).toEqual(['channels.ledger-pager', ...others]);
  expect((await api.call('get-repository', { params })).reading).toBeUndefined();

  await storeKey(sampleSecrets.PAGER_KEY);
  await api.call('disconnect-repository', { params });
  expect(await listRefused()).toEqual(others);
  vi.stubEnv('METRICS_TOKEN', 'a-new-token-of-the-metrics');
  expect(await listRefused()).toEqual(['channels.ledger-chat', 'repositories.ledger']);
});

test('a webhook keeps its limit and mapping until the file removes them, and changes its endpoint in place', async () => {
  const { server, api, apply, change, isAccepted } = await startInstallation();
  const declare = (keys: string) => `webhooks: {alerts: {${keys}}}`;
  const read = () => api.call('get-webhook', { params: { webhook: 'alerts' } });
  await change(declare('source: alertmanager, secretEnv: ALERTS_SECRET, clusters: [demo], mapping: payload'));
  expect((await change(webhook)).stderr).toContain('stays limited');
  expect(await read()).toMatchObject({ clusters: ['demo'], mapping: 'payload' });
  await change(declare('source: alertmanager, clusters: null, mapping: null'));
  const { clusters, mapping } = await read();
  expect([clusters, mapping]).toEqual([undefined, undefined]);

  await change(declare('source: grafana, secretEnv: ALERTS_SECRET'));
  expect((await read()).path).toBe('/webhooks/grafana/alerts');
  await change(webhook);
  expect(await isAccepted(sampleSecrets.ALERTS_SECRET)).toBe(true);
  await change(declare('source: cloudwatch, auth: {kind: sns, topics: ["arn:aws:sns:us-east-1:123456789012:alarms"]}'));
  expect(await server.ports.secrets.read('webhook.alerts')).toEqual([]);
  expect((await apply(declare('source: alertmanager'), '--yes')).stderr).toContain('secretEnv: is required');
});

test('two invitations of one address are refused before anything changes', async () => {
  const target = await openTarget((await startInstallation()).api);
  const site = { ...target.site, signIn: { kind: 'oidc' } } as typeof target.site;
  const users = 'users: {a: {role: viewer, email: a@example.com}, b: {role: viewer, email: A@example.com}}';
  const { problems } = await planConfiguration({ ...target, site }, parseConfiguration(users, 'f.yaml').document, {});
  expect(problems.map(({ path }) => path.join('.'))).toEqual(['users.a.email', 'users.b.email']);
});

test('a secret is stored again only on request, or for a new address', async () => {
  const { apply, change, isAccepted } = await startInstallation();
  const source = (url: string, rest = '') =>
    `evidenceSources: {m: {config: {type: prometheus, url: "${url}"}, credentialEnv: METRICS_TOKEN${rest}}}`;
  await change(webhook + source('https://a.example.com'));
  const next = 'the-next-secret-of-the-webhook';
  vi.stubEnv('ALERTS_SECRET', `${next}\n`);
  vi.stubEnv('METRICS_TOKEN', undefined);
  await change(webhook + source('https://a.example.com', ', clusters: [demo]'));
  expect(await isAccepted(next)).toBe(false);
  expect((await apply(source('https://b.example.com'), '--yes')).stderr).toContain('METRICS_TOKEN is not set');
  expect((await change(webhook, '--update-secret', 'ALERTS_SECRET')).stdout).toContain('(the value of ALERTS_SECRET)');
  expect([await isAccepted(sampleSecrets.ALERTS_SECRET), await isAccepted(next)]).toEqual([false, true]);
});

test('a namespace moves to a project that is written first, and a refused successor keeps its predecessor', async () => {
  const installation = await startInstallation();
  const host = await startGitHost('ledger', { 'README.md': '' });
  onTestFinished(host.stop);
  const scopes = '{scopes: [{cluster: demo, namespace: shop}]}';
  const repository = (name: string, url: string, variable: string) =>
    `repositories: {${name}: {provider: github, url: "${url}", tokenEnv: ${variable}}}\n`;
  await installation.change(`${repository('old', host.url, 'GIT_TOKEN')}projects: {b: ${scopes}}`);
  const next = `${repository('new', `${host.url}2`, 'PAGER_KEY')}projects: {a: ${scopes}}`;
  const { code, stdout, stderr } = await installation.apply(testUsers + next, '--prune', '--yes');
  expect([code, stdout]).toEqual([1, expect.stringContaining('Made 2 of 4 changes')]);
  expect(stderr).toContain('f.yaml:2: repositories.new: ');
  const { projects, repositories } = parse(await installation.export());
  expect([Object.keys(projects), Object.keys(repositories)]).toEqual([['a'], ['old']]);
});

test("someone else's change after the comparison is not overwritten", async () => {
  const { server, api } = await startInstallation();
  const target = await openTarget(api);
  const { document } = parseConfiguration('projects: {shop: {}}\nusers: {vera: {role: owner}}', 'f.yaml');
  const plan = async () => (await planConfiguration(target, document, {})).changes;
  const rename = (name: string, ifMatch: string) =>
    api.call('update-user', { params: { user: 'vera' }, body: { name }, ifMatch });
  const changes = await plan();
  await rename('Vera', '"1"');
  const rows = server.rowCounts();
  await expect(applyChanges(target, changes, () => undefined)).rejects.toThrow('users.vera has changed on the server');
  expect(server.rowCounts()).toEqual(rows);

  // This change comes after the entries were read again.
  const call: typeof api.call = async (id, ...request) => {
    if (id === 'create-project') await rename('Vera V.', '"2"');
    return api.call(id, ...request);
  };
  const results = await applyChanges({ ...target, client: { ...api, call } }, await plan(), () => undefined);
  expect(results.map(({ error }) => error?.code)).toEqual([undefined, 'PreconditionFailed']);
});

test('a service token with the scope reviews a file without its secrets, and cannot apply it', async () => {
  const { api, apply, change } = await startInstallation();
  const sample = await createSample();
  await change(sample);
  const issue = async (scope: 'read' | 'configuration') =>
    `--token=${(await api.call('create-token', { body: { name: scope, scopes: [scope] } })).token}`;
  const token = await issue('configuration');
  const edited = sample
    .replace('channels:\n', 'channels:\n  new: {type: teams, tokenEnv: UNSET}\n')
    .replace('settings:\n', `settings:\n  policy: {conditions: [{id: a, band: AUTO, when: 'true'}], order: [a]}\n`);
  const review = await apply(edited, '--no-secrets', token);
  expect([review.code, review.stdout]).toEqual([0, expect.stringContaining('Dry run: 3 changes would be made')]);
  expect(review.stderr).toContain('These rules can approve');
  expect((await apply(edited, '--yes', token)).stderr).toContain('a service token cannot apply');
  expect((await apply(sample, '--dry-run', await issue('read'))).code).toBe(1);
});
