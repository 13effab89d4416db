import { hash } from 'node:crypto';
import * as z from 'zod';
import { Deployment, KubeObject } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../../model/cluster-state/parse.ts';
import { longRunningKinds } from '../../model/workloads/kinds.ts';
import type { Action, ActionContext, Write } from '../action.ts';
import { editObject, listKnown } from '../edit.ts';
import { containsCredential, draftCreation, readEditableTarget, toDraft } from './define.ts';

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
  rules: (['ConfigMap', ...longRunningKinds] as const).map((kind) => ({ kind, verbs: ['patch'] })),
  changesRelatedObjects: true,
  reads: longRunningKinds,
  params: ValueChange,
  build(change, context) {
    const found = readEditableTarget(context, ['ConfigMap'], ConfigMap);
    if ('refused' in found) return found;
    const { key, replace, value } = change;
    const { data, immutable, metadata } = found.object;
    const label = `key ${key} of ConfigMap ${metadata.name}`;
    if (immutable === true) return { refused: `ConfigMap ${metadata.name} is immutable: create a new one` };
    const before = data?.[key];
    const after = replace === undefined ? value : before && splitAtToken(before, replace).join(value);
    if (after === undefined || after === before) return { refused: `${label} has nothing to replace` };
    if ([before ?? '', after].some((text) => containsCredential({ [key]: text })))
      return { refused: `${label} contains a credential, which a plan must not store: edit it manually` };
    const consumers = listConsumers(context, key);
    const stuck = consumers.find((workload) => !restartsOnChange(workload));
    if (stuck !== undefined)
      return {
        refused: `${stuck.kind} ${stuck.metadata.name} reads ${label} but cannot be restarted by a rollout: edit it manually`,
      };
    const names = consumers.map((workload) => workload.metadata.name).join(', ');
    const summary = {
      title: replace === undefined ? `Set ${label}` : `Replace ${replace} with ${value} in ${label}`,
      solution:
        names === ''
          ? 'New pods read the new value.'
          : `The pods of ${names} are then restarted to read the new value.`,
    };
    const update = editObject(found.object, (draft) => {
      draft.data = { ...draft.data, [key]: after };
    });
    return toDraft(summary, [update, ...consumers.map((workload) => restartConsumer(workload, `${key}/${after}`))]);
  },
};

/** Splits text at a host, port or address, but not where it is part of a longer name or number. */
export const splitAtToken = (text: string, token: string): string[] =>
  text.split(new RegExp(`(?<![\\w.-])${token.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}(?![\\w.-])`));

const listConsumers = ({ cluster, target }: ActionContext, key: string): Deployment[] =>
  longRunningKinds
    .flatMap((kind) => listKnown(cluster, kind, target.namespace))
    .filter(({ spec }) => asRecord(spec).replicas !== 0 && readsKey(spec, target.name, key))
    .flatMap((object) => Deployment.safeParse(object).data ?? []);

/** Searches a spec for a reference to the key. Unlike in diagnosis, optional references count. */
function readsKey(spec: unknown, name: string, key: string): boolean {
  return Object.entries(asRecord(spec)).some(([field, value]) => {
    if (!/^configMap(?:Ref|KeyRef)?$/.test(field)) return readsKey(value, name, key);
    const reference = asRecord(value);
    const items = Array.isArray(reference.items) ? reference.items : [reference];
    return reference.name === name && items.some((item) => (asRecord(item).key ?? key) === key);
  });
}

const restartsOnChange = ({ metadata, spec }: Deployment): boolean =>
  spec.paused !== true &&
  asRecord(spec.updateStrategy).type !== 'OnDelete' &&
  !metadata.ownerReferences?.some(({ controller }) => controller);

const checksum = 'mendgate/config-checksum';

/** A checksum instead of a time keeps the plan the same when it is built again. */
const restartConsumer = (workload: Deployment, version: string): Write => ({
  ...editObject(workload, ({ spec: { template } }) => {
    const annotations = { ...template.metadata?.annotations };
    annotations[checksum] = hash('sha256', `${annotations[checksum]}/${version}`).slice(0, 12);
    template.metadata = { ...template.metadata, annotations };
  }),
  title: `Restart ${workload.kind} ${workload.metadata.name}`,
  rollBackLast: true,
});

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
