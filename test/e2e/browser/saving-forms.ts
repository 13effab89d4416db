import { expect } from 'vitest';
import guardrails from '../../../layers/default-config/guardrails.json' with { type: 'json' };
import type { RouteId } from '../../../src/contracts/api/routes/registry.ts';

/** The input of a form by label: text, the state of a checkbox or radio button, or an option of a select. */
export type Input = Record<string, string | boolean | { option: string }>;

/** How a user reaches and submits a form. */
export interface Use {
  /** The buttons and menu items that open it. */
  open: string[];
  input: Input;
  /** The submit button. */
  submit: string;
}

/** A form that two users submit at the same time. */
export interface SavingForm extends Use {
  route: RouteId;
  page: string;
  /** Set for a form that edits a record: what the other user saves first. */
  theirs?: Partial<Use & { route: RouteId; page: string }>;
  /** Set for a form that creates a record with a name: how the second user's request is refused. */
  refusal?: RegExp;
  /** The path under `/api/v1/` that returns the record, and what it must then contain. */
  stored: [path: string, expected: object];
}

/** The addresses of the test's own servers, and the demo's incident. */
export interface Surroundings {
  target: string;
  prometheus: string;
  git: { url: string; token: string; readToken: string };
  incident: string;
}

const exists = /already exists/;
const integrations = '/settings/integrations';
const rules = '/settings/approval-rules';
const runbook = (title: string, step: string) =>
  `name: check\ntitle: ${title}\nsteps:\n  - name: ${step}\n    manual: Look at the queue\n`;

/** Lists every form that saves a record. A later form can use the record of an earlier one. */
export function listSavingForms({ target, prometheus, git, incident }: Surroundings): SavingForm[] {
  const add = (route: RouteId, page: string, label: string, input: Input, path: string): SavingForm => ({
    route,
    page,
    open: [label],
    submit: label,
    input,
    refusal: exists,
    stored: [path, {}],
  });
  const update = (route: RouteId, page: string, name: string) => ({
    route,
    page,
    open: [`Edit ${name}`],
    submit: `Update ${name}`,
  });
  const setting = (page: string, open: string, submit: string) => ({
    route: 'put-setting' as const,
    page,
    open: [open],
    submit,
  });
  const remove = (
    route: RouteId,
    name: string,
    submit: string,
    edit: RouteId,
    input: Input,
    path: string,
  ): SavingForm => ({
    route,
    page: integrations,
    open: [`Remove ${name}`],
    submit,
    input: {},
    theirs: { ...update(edit, integrations, name), input },
    stored: [
      path,
      {
        items: expect.not.arrayContaining([
          expect.toBeOneOf([{ name }, { id: name }].map((key) => expect.objectContaining(key))),
        ]),
      },
    ],
  });
  const activate = (version: number) => ({
    route: 'activate-runbook' as const,
    page: `/runbooks/check?version=${version}`,
    open: [`Activate version ${version}`],
    submit: 'Activate',
    input: {},
  });
  const manifest = `name: shop\nservices:\n  - name: web\n    url: ${target}\n`;
  const mapping = { cluster: 'prod', namespace: 'shop', path: 'overlays' };
  const onIncident = { page: `/incidents/${incident}` };
  return [
    {
      ...onIncident,
      route: 'edit-plan',
      open: ['Edit'],
      submit: 'Save and dry-run',
      input: { memoryLimit: '600Mi' },
      theirs: { input: { memoryLimit: '500Mi' } },
      stored: ['approvals', { items: [{ plan: { action: { params: { memoryLimit: '600Mi' } } } }] }],
    },
    {
      ...onIncident,
      route: 'submit-triage-feedback',
      open: ['Actions', 'Review triage'],
      submit: 'Save triage',
      input: { Summary: 'Mine' },
      theirs: { input: { 'Likely cause': 'Theirs' } },
      stored: [`incidents/${incident}`, { incident: { correction: { summary: 'Mine', likelyCause: 'Theirs' } } }],
    },
    {
      ...onIncident,
      route: 'run-incident-command',
      open: ['Actions', 'Add comment'],
      submit: 'Add comment',
      input: { Comment: 'Looking' },
      stored: [`incidents/${incident}`, { incident: { comments: { count: 2 } } }],
    },
    {
      ...onIncident,
      route: 'run-incident-command',
      open: ['Actions', 'Assign'],
      submit: 'Assign',
      input: { 'User ID': 'owner' },
      theirs: { input: { 'User ID': 'ada' } },
      stored: [`incidents/${incident}`, { incident: { assignee: 'owner' } }],
    },
    add('add-user', '/settings/users', 'Add users', { 'Email addresses': 'amy' }, 'users/amy'),
    {
      ...update('update-user', '/settings/users', 'amy'),
      submit: 'Edit user',
      input: { Name: 'Amy Lee' },
      theirs: { open: ['Remove amy'], input: {}, submit: 'Remove user' },
      stored: ['users/amy', { name: 'Amy Lee', roles: [] }],
    },
    {
      route: 'create-token',
      page: '/settings/tokens',
      open: ['Create token'],
      submit: 'Create token',
      input: { Name: 'ci' },
      stored: ['tokens', {}],
    },
    add(
      'put-credential',
      integrations,
      'Add credential',
      { Name: 'flags', Type: { option: 'token' }, Value: 'first' },
      'credentials/flags',
    ),
    {
      ...update('put-credential', integrations, 'flags'),
      input: { Value: 'mine', Service: 'cart' },
      theirs: { input: { Value: 'theirs', Environment: 'prod' } },
      stored: ['credentials/flags', { service: 'cart', environment: 'prod' }],
    },
    add(
      'put-connection',
      integrations,
      'Add connection',
      { Name: 'api', Type: { option: 'http' }, 'Base URL': target },
      'connections/api',
    ),
    {
      ...update('put-connection', integrations, 'api'),
      input: { 'Test path': '/health' },
      theirs: { input: { Access: { option: 'read-write' } } },
      stored: ['connections/api', { spec: { testPath: '/health', readOnly: false } }],
    },
    add(
      'put-channel',
      integrations,
      'Add channel',
      { Name: 'ops', Type: { option: 'teams' }, 'Workflows webhook URL': target },
      'channels/ops',
    ),
    {
      ...update('put-channel', integrations, 'ops'),
      input: { 'An incident was closed': true },
      theirs: { input: { 'An approval is overdue': true, 'Minimum severity': { option: 'high' } } },
      stored: [
        'channels/ops',
        { spec: { minSeverity: 'high', events: expect.arrayContaining(['closed', 'approval_escalated']) } },
      ],
    },
    {
      ...add('add-webhook', integrations, 'Add alert source', { Name: 'prod' }, 'webhooks/prod'),
      refusal: /already|in use/,
    },
    {
      ...update('update-webhook', integrations, 'prod'),
      input: { Mapping: 'payload' },
      theirs: { input: { Cluster: { option: 'No default cluster' } } },
      stored: ['webhooks/prod', expect.not.objectContaining({ cluster: 'demo' })],
    },
    add(
      'put-evidence-source',
      integrations,
      'Add evidence source',
      { Name: 'metrics', URL: prometheus },
      'evidence-sources/metrics',
    ),
    {
      ...update('put-evidence-source', integrations, 'metrics'),
      input: { Credential: 'mine' },
      theirs: { input: { Clusters: 'demo' } },
      stored: ['evidence-sources/metrics', { hasCredential: true, clusters: ['demo'] }],
    },
    add(
      'connect-repository',
      integrations,
      'Add repository',
      { Name: 'deploy', URL: git.url, Token: git.token },
      'repositories/deploy',
    ),
    {
      ...update('connect-repository', integrations, 'deploy'),
      input: { Mappings: 'cluster=prod, namespace=shop, path=overlays' },
      theirs: { input: { 'Read code': true, 'Read-only token': git.readToken } },
      stored: ['repositories/deploy', { mappings: [mapping], reading: {} }],
    },
    {
      ...add(
        'save-manifest',
        '/services',
        'Add manifest',
        { Manifest: manifest, 'Minutes between runs': '' },
        'service-manifests/shop',
      ),
      submit: 'Save manifest',
    },
    {
      route: 'save-manifest',
      page: '/services/shop',
      open: ['Edit'],
      submit: 'Save manifest',
      input: { Manifest: `${manifest}# mine` },
      theirs: { input: { Manifest: `# theirs\n${manifest}` } },
      stored: ['service-manifests/shop', { source: `# theirs\n${manifest}# mine` }],
    },
    {
      route: 'save-runbook',
      page: '/runbooks/_new',
      open: [],
      submit: 'Save draft',
      input: { 'Runbook YAML': runbook('Check', 'Look') },
      stored: ['runbooks/check', { runbook: { latestVersion: 1 } }],
    },
    {
      route: 'save-runbook',
      page: '/runbooks/check/edit',
      open: [],
      submit: 'Save draft',
      input: { 'Runbook YAML': runbook('Mine', 'Look') },
      theirs: { input: { 'Runbook YAML': runbook('Check', 'Theirs') } },
      stored: ['runbooks/check', { version: { version: 3, source: runbook('Mine', 'Theirs') } }],
    },
    { ...activate(2), theirs: activate(1), stored: ['runbooks/check', { runbook: { active: { version: 2 } } }] },
    {
      route: 'start-execution',
      page: '/runbooks/check?version=2',
      open: ['Run'],
      submit: 'Run runbook',
      input: {},
      theirs: activate(3),
      stored: ['executions?runbook=check', { items: [{ runbook: { version: 3 } }] }],
    },
    {
      ...setting(rules, 'Edit operating mode', 'Save operating mode'),
      input: { 'Times that a fix must have worked': '7' },
      theirs: { input: { 'Minimum confidence (0 to 1)': '0.95' } },
      stored: ['settings/autonomy', { document: { minSuccesses: 7, minConfidence: 0.95 } }],
    },
    {
      ...setting(rules, 'Edit required approvals', 'Save required approvals'),
      input: { 'High risk': '1' },
      theirs: { input: { 'Critical risk': '1' } },
      stored: ['settings/workflow', { document: { approvals: { high: 1, critical: 1 } } }],
    },
    {
      ...setting(rules, 'Add rule', 'Add rule'),
      input: { Name: 'mine', 'Always ask': true },
      theirs: { input: { Name: 'theirs', 'Always ask': true } },
      stored: ['settings/policy', { document: { order: expect.arrayContaining(['mine', 'theirs']) } }],
    },
    {
      ...setting(rules, 'Add freeze', 'Add freeze'),
      input: { Name: 'new-year', From: '2099-01-01T00:00', Until: '2099-01-02T00:00' },
      theirs: { input: { Name: 'winter', From: '2099-02-01T00:00', Until: '2099-02-02T00:00' } },
      stored: ['settings/policy', { document: { freezes: [{ name: 'winter' }, { name: 'new-year' }] } }],
    },
    {
      ...setting(rules, 'Edit winter', 'Save freeze'),
      input: { Until: '2099-02-03T00:00' },
      theirs: { input: { 'Only approved plans start': true } },
      stored: ['settings/policy', { document: { freezes: [{ end: '2099-02-03T00:00', allowApproved: true }, {}] } }],
    },
    {
      ...setting('/settings/llm', 'Edit budget', 'Save budget'),
      input: { 'US dollars per day': '77' },
      theirs: { input: { 'US dollars per incident': '7' } },
      stored: ['settings/llm', { document: { budget: { perDay: { usd: 77 }, perIncident: { usd: 7 } } } }],
    },
    {
      ...setting('/settings/advanced/guardrails', 'Edit', 'Save as a new version'),
      input: { 'Document (JSON)': JSON.stringify({ ...guardrails, memoryFactor: 3 }) },
      theirs: { input: { 'Document (JSON)': JSON.stringify({ ...guardrails, protectedNamespaces: ['vault'] }) } },
      stored: ['settings/guardrails', { document: { memoryFactor: 3, protectedNamespaces: ['vault'] } }],
    },
    {
      ...setting('/services', 'Check a workload', 'Save queries'),
      input: queries('mine'),
      theirs: { input: queries('theirs') },
      stored: ['settings/probes', { document: { verify: [{}, {}] } }],
    },
    {
      route: 'create-silence',
      page: '/silences',
      open: ['Create silence'],
      submit: 'Create silence',
      input: { Matchers: 'namespace=pay', Comment: 'Maintenance' },
      stored: ['silences', { items: [{}, {}] }],
    },
    add('save-note', '/notes', 'Add note', { Namespace: 'pay', Note: 'First' }, 'notes'),
    {
      ...update('save-note', '/notes', 'demo/pay'),
      submit: 'Save note',
      input: { Note: 'Mine' },
      theirs: { input: { 'Information only': true } },
      stored: ['notes', { items: [{ text: 'Mine', informational: true }] }],
    },
    {
      route: 'delete-note',
      page: '/notes',
      open: ['Delete demo/pay'],
      submit: 'Delete note',
      input: {},
      theirs: { ...update('save-note', '/notes', 'demo/pay'), submit: 'Save note', input: { Note: 'Still true' } },
      stored: ['notes', { items: [] }],
    },
    {
      route: 'create-incident',
      page: '/incidents',
      open: ['Create incident'],
      submit: 'Create incident',
      input: { Title: 'Slow' },
      stored: ['incidents', {}],
    },
    add('create-project', '/settings/projects', 'Create project', { Name: 'SHOP' }, 'projects/SHOP'),
    {
      ...update('update-project', '/settings/projects', 'SHOP'),
      input: { Scopes: 'demo=billing, ledger' },
      theirs: { input: { Description: 'Theirs' } },
      stored: ['projects/SHOP', { description: 'Theirs', scopes: [{ namespace: 'billing' }, { namespace: 'ledger' }] }],
    },
    add(
      'create-tenant',
      '/settings/projects',
      'Create tenant',
      { Name: 'acme', 'User ID of the first owner': 'ana' },
      'tenants/acme',
    ),
    {
      ...update('update-tenant', '/settings/projects', 'acme'),
      input: { Clusters: ' ' },
      theirs: { open: ['Suspend acme'], input: {}, submit: 'Suspend tenant' },
      stored: ['tenants/acme', { suspended: true }],
    },
    add(
      'put-channel',
      integrations,
      'Add channel',
      { Name: 'old', Type: { option: 'teams' }, 'Workflows webhook URL': target },
      'channels/old',
    ),
    remove('delete-channel', 'old', 'Remove channel', 'put-channel', { 'An incident was closed': true }, 'channels'),
    remove('delete-connection', 'api', 'Remove connection', 'put-connection', { 'Test path': '/' }, 'connections'),
    remove('delete-credential', 'flags', 'Remove credential', 'put-credential', { Value: 'new' }, 'credentials'),
    remove('remove-webhook', 'prod', 'Remove alert source', 'update-webhook', { Mapping: '' }, 'webhooks'),
    remove(
      'delete-evidence-source',
      'metrics',
      'Remove evidence source',
      'put-evidence-source',
      { Clusters: '' },
      'evidence-sources',
    ),
    remove(
      'disconnect-repository',
      'deploy',
      'Remove repository',
      'connect-repository',
      { Mappings: '' },
      'repositories',
    ),
    {
      route: 'delete-manifest',
      page: '/services/shop',
      open: ['Delete'],
      submit: 'Delete manifest',
      input: {},
      theirs: { route: 'save-manifest', open: ['Edit'], submit: 'Save manifest', input: { Manifest: manifest } },
      stored: ['service-manifests', { items: [] }],
    },
    add('create-project', '/settings/projects', 'Create project', { Name: 'OLD' }, 'projects/OLD'),
    {
      route: 'delete-project',
      page: '/settings/projects',
      open: ['Delete OLD'],
      submit: 'Delete project',
      input: {},
      theirs: { ...update('update-project', '/settings/projects', 'OLD'), input: { Description: 'Still used' } },
      stored: ['projects', { items: [{ id: 'SHOP' }] }],
    },
  ];
}

const queries = (name: string): Input => ({
  Namespace: 'shop',
  'Workload or Service': name,
  'All requests': 'sum(rate(orders_total[{{.window}}]))',
  'Failed requests': 'sum(rate(failed_total[{{.window}}]))',
});
