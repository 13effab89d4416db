import { isRecord } from '../../../contracts/common/json.ts';
import { SettingName, settingSchemas, WorkflowSettings } from '../../../contracts/config/settings.ts';
import type { Entry, Problem } from '../../../contracts/configuration/document.ts';
import { parseFields } from '../../../shared/configuration/parse.ts';
import { resolveSetting } from '../../../shared/configuration/settings.ts';
import { describeRemovedField } from '../../../views/config/removed-fields.ts';
import { assertReachableQuorum } from '../../approvals/policy-review/validate.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { type CheckContext, findRefusal, readEach, referToEach, type Section } from '../section.ts';
import { assertValidExpressions } from '../setting-checks.ts';
import { getLimit } from './access.ts';

type Document = Entry<'settings'>;

/** Returns the JSON Merge Patch that turns one value into another. */
function createPatch(before: unknown, after: unknown): unknown {
  if (!isRecord(before) || !isRecord(after)) return after ?? null;
  const [earlier, later] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  const keys = Object.keys({ ...before, ...after }).filter((key) => !isJsonEqual(earlier.get(key), later.get(key)));
  return Object.fromEntries(keys.map((key) => [key, createPatch(earlier.get(key), later.get(key))]));
}

/** Returns what differs from the default, or the whole document if that would be read as one. */
function toDeclared(name: SettingName, document: Document, defaults: Document): Document {
  const patch = createPatch(defaults, document) as Document;
  return isJsonEqual(resolveSetting(name, patch, defaults), document) ? patch : document;
}

function* checkApprovers(workflow: WorkflowSettings, { stored, result }: CheckContext<Document>): Generator<Problem> {
  for (const [level, { users }] of (workflow.escalation ?? []).entries())
    for (const [index, id] of users.entries())
      if (result.users.get(id)?.role === 'viewer')
        yield { path: ['escalation', level, 'users', index], message: `${id} is not an approver or owner` };
  const approvers = [...result.users.values()]
    .filter(({ role }) => role !== 'viewer')
    .map((user) => ({ roles: [user.role], projects: getLimit(user) }));
  const previous = WorkflowSettings.safeParse(stored?.entry).data;
  yield* findRefusal([], () => assertReachableQuorum(approvers, workflow, previous));
}

/** The section `settings`. Its entries are compared and written as whole documents. */
export const settings: Section<Document> = {
  routes: ['put-setting', 'restore-setting'],
  read: ({ client }) =>
    readEach(SettingName.options, async (name) => {
      const current = await client.call('get-setting', { params: { name } });
      const first =
        current.version === 0 ? current : await client.call('get-setting-version', { params: { name, version: '0' } });
      const [entry, initial] = [current.document as Document, first.document as Document];
      return { entry, initial, etag: `"${current.version}"`, exported: toDeclared(current.name, entry, initial) };
    }),
  complete: (entry, { name, stored }) =>
    resolveSetting(SettingName.parse(name), entry, stored?.initial ?? {}) as Document,
  listReferences(entry, name) {
    const levels = name === 'workflow' ? WorkflowSettings.safeParse(entry).data?.escalation : undefined;
    return (levels ?? []).flatMap(({ users, channels }, level) => [
      ...referToEach('users', ['escalation', level, 'users'], users),
      ...referToEach('channels', ['escalation', level, 'channels'], channels),
    ]);
  },
  *check(entry, context) {
    const name = SettingName.parse(context.name);
    const { problems } = parseFields<unknown>(settingSchemas[name], entry);
    for (const { path, message } of problems)
      yield { path, message: describeRemovedField([name, ...path].join('.')) ?? message };
    if (problems.length > 0) return;
    yield* findRefusal([], () => assertValidExpressions(name, entry));
    if (name === 'workflow') yield* checkApprovers(WorkflowSettings.parse(entry), context);
  },
  // A policy can name a runbook that is written after it. The response still warns of each unknown name.
  async put(entry, { client, name, precondition }) {
    const request = { params: { name }, query: { allowUnknownNames: 'true' }, ...precondition } as const;
    return (await client.call('put-setting', { ...request, body: new Blob([JSON.stringify(entry)]) })).warnings;
  },
};
