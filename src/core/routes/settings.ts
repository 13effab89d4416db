import * as z from 'zod';
import { Setting } from '../../contracts/api/settings.ts';
import { tokenSettings } from '../../contracts/auth/scopes.ts';
import { listIssues, MendgateError } from '../../contracts/common/errors.ts';
import { Json } from '../../contracts/common/json.ts';
import { SettingName, settingSchemas } from '../../contracts/config/settings.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { formatSettingIssues } from '../../views/config/removed-fields.ts';
import { assertEscalationChain } from '../approvals/follow-ups.ts';
import { assertKnownNames } from '../approvals/policy-review/unknown-names.ts';
import {
  assertReachableQuorum,
  assertValidGuardrails,
  assertValidPolicy,
  reviewSetting,
} from '../approvals/policy-review/validate.ts';
import { assertValidRequestQueries } from '../execution/request-queries/parse.ts';
import { replayPolicy, simulatePolicy } from '../incidents/proposals/preview.ts';
import { assertChainChannels } from '../notifications/channels/channels.ts';
import { assertValidPatterns } from '../platform/common/secrets/own-patterns.ts';
import { commit } from '../platform/store/commit.ts';
import { buildSettingVersion, loadStoredSetting } from '../platform/store/settings.ts';
import { assertVersion } from '../platform/store/versions.ts';
import { defineHandlers, ok, parseBody, type UserRequest } from './handler.ts';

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

/** Handlers for reading and replacing settings, and for trying out a policy. */
export const settingHandlers = defineHandlers('settings', {
  'get-setting': async (ports, request) => {
    const { tenant } = request.user;
    const name = getSettingName(request);
    const stored = await loadStoredSetting(ports.store, tenant, name);
    if (stored?.problem) {
      const { problem, version, sha256, document } = stored;
      return ok({ name, version, sha256, document, problem: problem.message }, { etag: `"${version}"` });
    }
    const { value, stamp } = await ports.settings.read(tenant, name);
    const { version, sha256 } = stamp;
    // Parsing narrows the name and document to a matching pair for the compiler.
    const setting = Setting.parse({ name, version, sha256, document: value });
    return ok(setting, { etag: `"${version}"` });
  },
  'simulate-policy': async (ports, { user, body }) => ok(await simulatePolicy(ports, user.tenant, body)),
  'replay-policy': async (ports, { user, body }) => ok(await replayPolicy(ports, user.tenant, body)),
  /** Replaces the whole document if `If-Match` is the current version. */
  'put-setting': async ({ store, clock, settings, inventory }, request) => {
    const user = request.user;
    const { tenant } = user;
    const name = getSettingName(request);
    if (user.credential?.method === 'service-token' && !tokenSettings.includes(name))
      throw new MendgateError(
        'Forbidden',
        `service tokens cannot replace the ${name} setting, because it affects what may run or who must approve it`,
        'An owner can, in the console or after `mendgate access login`.',
      );
    const document = parseBody(request, Document);
    const parsed = settingSchemas[name].safeParse(document);
    if (!parsed.success)
      throw new MendgateError(
        'InvalidInput',
        formatSettingIssues(name, parsed.error),
        'Nothing was changed. Correct the listed fields and retry.',
        { issues: listIssues(parsed.error) },
      );
    const policy = name === 'policy' ? settingSchemas.policy.parse(document) : undefined;
    if (policy) assertValidPolicy(policy);
    if (name === 'guardrails') assertValidGuardrails(settingSchemas.guardrails.parse(document));
    if (name === 'masking') assertValidPatterns(settingSchemas.masking.parse(document));
    if (name === 'probes') assertValidRequestQueries(settingSchemas.probes.parse(document));
    if (name === 'workflow') {
      const workflow = settingSchemas.workflow.parse(document);
      await assertChainChannels(store, tenant, workflow);
      await assertEscalationChain(store, tenant, workflow);
      const previous = await loadStoredSetting(store, tenant, name);
      await assertReachableQuorum(
        store,
        tenant,
        workflow,
        previous?.problem ? undefined : (await settings.read(tenant, name)).value,
      );
    }
    const saved = await commit(store, { tenant, incident: tenantLogId }, async () => {
      const stored = await loadStoredSetting(store, tenant, name);
      const { stamp: current, value: previous } = stored?.problem
        ? { stamp: stored, value: stored.document }
        : await settings.read(tenant, name);
      await assertVersion(store, request.precondition, { tenant, type: 'setting', name, etag: `"${current.version}"` });
      // Nothing can be compared with an invalid policy, and its repair must not be held up.
      if (policy && !stored?.problem && request.query.allowUnknownNames !== 'true')
        await assertKnownNames({ store, inventory }, tenant, policy, settingSchemas.policy.parse(previous));
      // Without a saved version, the current one is the deployment's.
      const deployedSha256 = stored ? stored.deployedSha256 : current.sha256;
      const change = { tenant, name, document, deployedSha256, at: clock.now() };
      return buildSettingVersion(change, { ...current, value: previous }, { kind: 'user', id: user.id });
    });
    const warnings = await reviewSetting({ store, inventory }, tenant, name, document);
    return ok({ ...saved, ...(warnings.length > 0 && { warnings }) }, { etag: `"${saved.version}"` });
  },
});
