import * as z from 'zod';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { Action } from '../action.ts';
import { draftConfigMap } from '../changes/revert.ts';
import { consumerKinds } from '../changes/support.ts';
import { restartedKinds } from '../consumers.ts';
import { listPlaceholders, maskObject, replacePlaceholders } from '../masked-text.ts';
import { containsCredential, draftCreation, readEditableTarget } from './define.ts';

const ConfigMap = KubeObject.extend({ data: z.record(z.string(), z.string()).optional() });

const ValueChange = z.strictObject({
  key: z.string().regex(/^[\w.-]{1,253}$/),
  /** The text to replace with `value`. Absent means the whole value of the key. */
  replace: z.string().min(1).max(1000).optional(),
  value: z.string().max(4000),
});
type ValueChange = z.infer<typeof ValueChange>;

const setValue: Action<ValueChange> = {
  id: 'configuration.set-value',
  title: 'Correct a ConfigMap value and restart its consumers',
  risk: 'high',
  group: 'configuration',
  rules: [
    ...(['ConfigMap', ...restartedKinds] as const).map((kind) => ({ kind, verbs: ['patch'] as const })),
    { kind: 'Pod', verbs: ['delete'], group: 'workloads' },
  ],
  changesRelatedObjects: true,
  reads: consumerKinds,
  params: ValueChange,
  build(change, context) {
    const found = readEditableTarget(context, ['ConfigMap'], ConfigMap);
    if ('refused' in found) return found;
    const { key, replace, value } = change;
    const { data, immutable, metadata } = found.object;
    const label = `key ${key} of ConfigMap ${metadata.name}`;
    if (immutable === true) return { refused: `ConfigMap ${metadata.name} is immutable: create a new one` };
    const { masked, reveal } = maskObject(found.object);
    const before = data?.[key] && String(asRecord(masked.data)[key]);
    const after = replace === undefined ? value : before && splitAtToken(before, replace).join(value);
    if (after === undefined || after === before) return { refused: `${label} has nothing to replace` };
    if (containsCredential({ [key]: value }) || !isJsonEqual(listMaskedLines(before), listMaskedLines(after)))
      return { refused: `${label} contains a credential that this would change or redirect: edit it manually` };
    const edit = replace?.includes('\n') ? `Edit ${label}` : `Replace ${replace} with ${value} in ${label}`;
    const summary = { title: replace === undefined ? `Set ${label}` : edit, solution: '' };
    const edited = { ...found.object, data: { ...data, [key]: replacePlaceholders(after, reveal) } };
    return draftConfigMap(context, summary, { object: found.object, after: edited });
  },
};

/** Lists the lines that have a masked value, without their ports. Any other change could send it to another host. */
const listMaskedLines = (text = ''): string[] =>
  text
    .split('\n')
    .filter((line) => listPlaceholders(line).length > 0)
    .map((line) => line.replace(/:\d{1,5}\b/g, ':'));

/** Splits text at a host, port or address, but not where it is part of a longer name or number. */
export const splitAtToken = (text: string, token: string): string[] =>
  text.split(new RegExp(`(?<![\\w.-])${RegExp.escape(token)}(?![\\w.-])`));

const createServiceAccount: Action = {
  id: 'service-account.create',
  title: 'Recreate a missing ServiceAccount',
  risk: 'critical',
  group: 'missing-objects',
  rules: [{ kind: 'ServiceAccount', verbs: ['create'] }],
  reads: [],
  params: z.strictObject({}),
  build(_params, { cluster, target: { namespace, name } }) {
    const summary = {
      title: `Create ServiceAccount ${name}`,
      solution:
        'No role is bound, but existing bindings to this name apply. Cloud identity annotations and pull secrets are not restored. Reject this plan if the account was deleted to revoke access.',
    };
    return draftCreation(cluster, summary, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name } });
  },
};

/** The actions on objects that pod templates refer to. */
export const configurationActions: readonly Action[] = [setValue, createServiceAccount];
