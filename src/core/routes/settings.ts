import * as z from 'zod';
import { Setting } from '../../contracts/api/settings.ts';
import { tokenSettings } from '../../contracts/auth/scopes.ts';
import { listIssues, MendgateError } from '../../contracts/common/errors.ts';
import { Json } from '../../contracts/common/json.ts';
import { SettingName, settingSchemas } from '../../contracts/config/settings.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { formatSettingIssues } from '../../views/config/removed-fields.ts';
import { listApprovers } from '../approvals/approvers.ts';
import { assertEscalationChain } from '../approvals/follow-ups.ts';
import { assertKnownNames } from '../approvals/policy-review/unknown-names.ts';
import { assertReachableQuorum, reviewSetting } from '../approvals/policy-review/validate.ts';
import { assertValidExpressions } from '../configuration/setting-checks.ts';
import { replayPolicy, simulatePolicy } from '../incidents/proposals/preview.ts';
import { assertChainChannels } from '../notifications/channels/channels.ts';
import { commit } from '../platform/store/commit.ts';
import { compareVersion, listVersions, requireVersion } from '../platform/store/setting-history.ts';
import { buildSettingVersion, loadStoredSetting } from '../platform/store/settings.ts';
import { assertVersion } from '../platform/store/versions.ts';
import { limitRules } from '../policy/visible-rules.ts';
import { defineHandlers, ok, parseBody, type RoutePorts, type UserRequest } from './handler.ts';

const Document = z.record(z.string(), Json);

function getSettingName(request: UserRequest<'name'>): SettingName {
  const name = SettingName.safeParse(request.params.name);
  if (!name.success)
    throw new MendgateError(
      'NotFound',
      `setting ${request.params.name} not found`,
      `Available settings: ${SettingName.options.join(', ')}.`,
    );
  return name.data;
}

/** Handlers for reading, replacing and restoring settings, and for trying out a policy. */
export const settingHandlers = defineHandlers('settings', {
  'get-setting': async (ports, request) => {
    const setting = await loadSetting(ports, request.user.tenant, getSettingName(request));
    return ok(await limitRules(ports.store, request.user, setting), { etag: `"${setting.version}"` });
  },
  'simulate-policy': async (ports, { user, body }) => ok(await simulatePolicy(ports, user.tenant, body)),
  'replay-policy': async (ports, { user, body }) => ok(await replayPolicy(ports, user.tenant, body)),
  'put-setting': async (ports, request) => {
    const name = getSettingName(request);
    if (request.user.credential?.method === 'service-token' && !tokenSettings.includes(name))
      throw new MendgateError(
        'Forbidden',
        `service tokens cannot replace the ${name} setting, because it affects what may run or who must approve it`,
        'An owner can, in the console or after `mendgate access login`.',
      );
    return saveSetting(ports, request, { name, document: parseBody(request, Document) });
  },
  'list-setting-versions': async (ports, request) =>
    ok(await listVersions(ports, { tenant: request.user.tenant, name: getSettingName(request) }, request.query)),
  'get-setting-version': async (ports, request) => {
    const ref = { tenant: request.user.tenant, name: getSettingName(request) };
    const number = /^\d{1,10}$/.test(request.params.version) ? Number(request.params.version) : Number.NaN;
    const found = await requireVersion(ports, ref, number);
    return ok(await compareVersion(ports, ref, found), { etag: `"${number}"` });
  },
  'restore-setting': async (ports, request) => {
    const name = getSettingName(request);
    const { version, document } = await requireVersion(
      ports,
      { tenant: request.user.tenant, name },
      request.body.restore,
    );
    return saveSetting(ports, request, { name, document, restoredFrom: version });
  },
});

async function loadSetting(ports: RoutePorts<'settings'>, tenant: string, name: SettingName): Promise<Setting> {
  const stored = await loadStoredSetting(ports.store, tenant, name);
  if (stored?.problem) {
    const { problem, version, sha256, document } = stored;
    return { name, version, sha256, document, problem: problem.message };
  }
  const { value, stamp } = await ports.settings.read(tenant, name);
  // Parsing narrows the name and document to a matching pair for the compiler.
  return Setting.parse({ name, version: stamp.version, sha256: stamp.sha256, document: value });
}

type Draft = { name: SettingName; document: z.infer<typeof Document>; restoredFrom?: number };

/** Replaces the whole document if `If-Match` is the current version. */
async function saveSetting(
  ports: RoutePorts<'settings'>,
  { user, precondition, query }: UserRequest & { query: { allowUnknownNames?: string | undefined } },
  draft: Draft,
) {
  const { store, clock, settings } = ports;
  const { tenant } = user;
  const { name, document } = draft;
  await assertValidSetting(ports, tenant, draft);
  const saved = await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadStoredSetting(store, tenant, name);
    const { stamp: current, value: previous } = stored?.problem
      ? { stamp: stored, value: stored.document }
      : await settings.read(tenant, name);
    await assertVersion(store, precondition, { tenant, type: 'setting', name, etag: `"${current.version}"` });
    // Nothing can be compared with an invalid policy, and its repair must not be held up.
    if (name === 'policy' && !stored?.problem && query.allowUnknownNames !== 'true')
      await assertKnownNames(
        ports,
        tenant,
        settingSchemas.policy.parse(document),
        settingSchemas.policy.parse(previous),
      );
    const change = { ...draft, tenant, at: clock.now() };
    return buildSettingVersion(change, { ...current, value: previous }, { kind: 'user', id: user.id });
  });
  const warnings = await reviewSetting(ports, tenant, name, document);
  return ok({ ...saved, ...(warnings.length > 0 && { warnings }) }, { etag: `"${saved.version}"` });
}

async function assertValidSetting(
  { store, settings }: RoutePorts<'settings'>,
  tenant: string,
  { name, document }: Draft,
) {
  const parsed = settingSchemas[name].safeParse(document);
  if (!parsed.success)
    throw new MendgateError(
      'InvalidInput',
      formatSettingIssues(name, parsed.error),
      'Nothing was changed. Correct the listed fields and retry.',
      { issues: listIssues(parsed.error) },
    );
  assertValidExpressions(name, document);
  if (name !== 'workflow') return;
  const workflow = settingSchemas.workflow.parse(document);
  await assertChainChannels(store, tenant, workflow);
  await assertEscalationChain(store, tenant, workflow);
  const isReadable = !(await loadStoredSetting(store, tenant, name))?.problem;
  assertReachableQuorum(
    await listApprovers(store, tenant),
    workflow,
    isReadable ? (await settings.read(tenant, name)).value : undefined,
  );
}
