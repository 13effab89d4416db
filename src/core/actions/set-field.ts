import * as z from 'zod';
import { isRecord, Json } from '../../contracts/common/json.ts';
import { truncateText } from '../../contracts/common/text.ts';
import type { Kind, KubeObject } from '../../contracts/kubernetes/core.ts';
import { getField } from '../evidence/changes/revert.ts';
import { asRecord } from '../evidence/state/parse.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Action, ActionRefusal, WriteRule } from './action.ts';
import { draftPatch } from './changes/revert.ts';
import { describeTarget, findTarget } from './edit.ts';
import { containsCredential } from './objects/define.ts';
import { getTemplatePath, listItems, templateKinds } from './workloads/workload.ts';

const FieldEdit = z.strictObject({
  /** From the pod's spec or the Service's spec, such as `containers[app].volumeMounts[data].mountPath`. */
  path: z
    .string()
    .max(500)
    .regex(/^[a-zA-Z]+(?:\.[a-zA-Z]+|\[[\w./-]+\])*$/, 'must be a path, such as containers[app].ports[http].name'),
  /** Absent removes the field. */
  value: Json.optional(),
});

/** The fields that can be set or removed, and those that can only be removed. None grants access or runs a command. */
const editableFields = {
  pod: {
    set: /^(?:dnsPolicy|enableServiceLinks|hostname|subdomain|nodeSelector\[[^\]]+\]|volumes\[[^\]]+\]\.emptyDir\.(?:medium|sizeLimit)|(?:initC|c)ontainers\[[^\]]+\]\.(?:workingDir|imagePullPolicy|env\[[^\]]+\](?:\.name|\.valueFrom)?|ports\[[^\]]+\]\.(?:name|containerPort|protocol)|volumeMounts\[[^\]]+\](?:\.mountPath|\.subPath)?))$/,
    remove:
      /^(?:readinessGates|schedulingGates|resourceClaims|nodeName|nodeSelector|affinity|tolerations|topologySpreadConstraints|priorityClassName|priority|preemptionPolicy|runtimeClassName|dnsConfig|hostAliases|hostnameOverride|setHostnameAsFQDN|os|activeDeadlineSeconds|(?:initC|c)ontainers\[[^\]]+\]\.(?:lifecycle|livenessProbe|startupProbe|volumeDevices|stdin|stdinOnce|tty|resources\.claims))$/,
  },
  service: {
    set: /^(?:publishNotReadyAddresses|ports\[[^\]]+\]\.(?:name|appProtocol))$/,
    remove: /^trafficDistribution$/,
  },
};

const toRule = (kind: Kind, verb: 'patch' | 'delete', group: string, target: Kind): WriteRule => ({
  kind,
  verbs: [verb],
  group,
  target,
});

/** Sets or removes one field of a pod template or Service that has no action of its own. */
export const setField: Action<z.infer<typeof FieldEdit>> = {
  id: 'field.set',
  title: 'Set or remove one field of a pod template or Service',
  risk: 'high',
  group: 'by kind',
  rules: [
    toRule('Service', 'patch', 'routing', 'Service'),
    ...templateKinds.flatMap((kind) => [
      toRule(kind, 'patch', 'workloads', kind),
      toRule(kind === 'CronJob' ? 'Job' : 'Pod', 'delete', 'workloads', kind),
    ]),
  ],
  reads: [],
  params: FieldEdit,
  build({ path, value = null }, context) {
    const { target } = context;
    const isService = target.kind === 'Service';
    if (!isService && !templateKinds.some((kind) => kind === target.kind))
      return { refused: `field.set does not support a ${target.kind}` };
    const name = path.replace(/^spec\.(?:jobTemplate\.spec\.)?(?:template\.spec\.)?/, '');
    const { set, remove } = editableFields[isService ? 'service' : 'pod'];
    if (!set.test(name) && !(value === null && remove.test(name)))
      return { refused: `field.set cannot ${value === null ? 'remove' : 'set'} ${name}: use another action` };
    if (containsCredential(value)) return { refused: 'the value looks like a credential: store it in a Secret' };
    const found = findTarget(context);
    if ('refused' in found) return found;
    const keys = [...(isService ? [] : getTemplatePath(target.kind)), 'spec', ...(name.match(/\[.*?\]|\w+/g) ?? [])];
    const result = update(found.object, keys, value ?? undefined);
    if ('refused' in result) return { refused: `${describeTarget(target)} ${result.refused}` };
    const after = result.value as KubeObject;
    if (widensMounts(found.object, after))
      return { refused: 'field.set cannot change the mount of a hostPath volume, or make a mount writable' };
    const text = truncateText(typeof value === 'string' ? value : JSON.stringify(value), 100);
    const title = value === null ? `Remove ${name} from ${target.name}` : `Set ${name} of ${target.name} to ${text}`;
    return draftPatch(context, { title, solution: `${title}.` }, found.object, after);
  },
};

function widensMounts(before: KubeObject, after: KubeObject): boolean {
  const [old, updated] = [before, after].map((object) =>
    asRecord(getField(object, [...getTemplatePath(object.kind), 'spec'])),
  ) as [Record<string, unknown>, Record<string, unknown>];
  const listMounts = ({ containers, initContainers }: typeof old) =>
    listItems([containers, initContainers].flat()).flatMap(({ name: container, volumeMounts }) =>
      listItems(volumeMounts).map((mount): Record<string, unknown> => ({ ...mount, container })),
    );
  const known = listMounts(old);
  return listMounts(updated)
    .filter((mount) => !known.some((other) => isJsonEqual(mount, other)))
    .some(
      ({ name, readOnly }) =>
        listItems(old.volumes).some((volume) => volume.name === name && volume.hostPath) ||
        (readOnly !== true && known.some((other) => other.name === name && other.readOnly === true)),
    );
}

/** The fields that identify an element of a list. */
const elementKeys = ['name', 'mountPath', 'containerPort', 'port'];

/** Returns a copy with the value at the keys. As in the API server, a list or map that becomes empty is left out. */
function update(node: unknown, [key, ...rest]: string[], value: unknown): { value: unknown } | ActionRefusal {
  if (key === undefined) return { value };
  const id = key.replace(/^\[|\]$/g, '');
  if (Array.isArray(node) || (node === undefined && key !== id && isRecord(value))) {
    const list: unknown[] = node ?? [];
    const matches = list.filter((item) => elementKeys.some((field) => String(asRecord(item)[field]) === id));
    const isNew = matches.length === 0 && rest.length === 0 && asRecord(value).name === id;
    if (matches.length !== 1 && !isNew) return { refused: `has ${matches.length} elements named ${id}, not one` };
    const inner = update(matches[0], rest, value);
    if ('refused' in inner) return inner;
    const edited = isNew
      ? [...list, inner.value]
      : list.flatMap((item) => (item === matches[0] ? (inner.value ?? []) : item));
    return { value: edited.length === 0 ? undefined : edited };
  }
  const { [id]: current, ...others } = asRecord(node);
  const inner = update(current, rest, value);
  if ('refused' in inner) return inner;
  if (inner.value !== undefined) return { value: { ...asRecord(node), [id]: inner.value } };
  return { value: node === undefined || (key !== id && Object.keys(others).length === 0) ? undefined : others };
}
