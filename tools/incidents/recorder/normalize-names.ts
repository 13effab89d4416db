import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { stripInstanceSuffix } from './instance.ts';

/**
 * Replaces generated names, UIDs and IP addresses with deterministic ones, so that a new recording matches an existing
 * baseline.
 */
export interface NameNormalizer {
  register(objects: readonly KubeObject[]): void;
  /** Serializes an object to JSON with all registered values replaced. */
  rewrite(object: KubeObject): string;
}

type UntypedObject = { [field: string]: unknown } & KubeObject;
const hash = (text: string): Buffer => createHash('sha256').update(text).digest();
// The alphabet that Kubernetes uses for generated names.
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';
const shortHash = (text: string, length: number): string =>
  [...hash(text).subarray(0, length)].map((byte) => alphabet[byte % alphabet.length]).join('');
const uuid = (text: string): string =>
  hash(text)
    .toString('hex')
    .replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*$/, '$1-$2-4$3-a$4-$5');

/** Creates a normalizer. Use the same one for a whole scenario so that replacements are consistent. */
export function createNameNormalizer(): NameNormalizer {
  const replacements = new Map<string, string>();
  const addresses = new Map<string, string>();
  const podCounts = new Map<string, number>();
  // Pods rejected at admission appear only in messages, so just their ReplicaSet prefix is replaced.
  const replaceNames = (text: string): string =>
    text.replace(
      token,
      (word) =>
        replacements.get(word) ?? word.replace(/^.+(?=-[a-z0-9]{5}$)/, (prefix) => replacements.get(prefix) ?? prefix),
    );

  function nameRevision(object: UntypedObject): void {
    const template = object.kind === 'ReplicaSet' ? object.spec : object.data;
    const content = stripInstanceSuffix(
      JSON.stringify(template, (key, value) =>
        ['replicas', 'pod-template-hash', 'deployment.kubernetes.io/revision'].includes(key) ? undefined : value,
      ),
    );
    const owner = object.metadata.ownerReferences?.[0]?.name ?? '';
    const originalHash = object.metadata.name.slice(owner.length + 1);
    const stableHash = shortHash(`${stripInstanceSuffix(object.metadata.namespace ?? '')}/${owner}/${content}`, 10);
    if (originalHash.length < 5 || replacements.has(originalHash)) return;
    replacements.set(originalHash, stableHash);
    replacements.set(object.metadata.name, `${owner}-${stableHash}`);
  }

  function namePod(object: UntypedObject): void {
    const { name, namespace = '', ownerReferences } = object.metadata;
    const owner = ownerReferences?.[0];
    if (replacements.has(name) || owner === undefined || ['StatefulSet', 'Node'].includes(owner.kind)) return;
    const base = replaceNames(owner.name);
    const key = `${stripInstanceSuffix(namespace)}/${base}`;
    const index = podCounts.get(key) ?? 0;
    podCounts.set(key, index + 1);
    replacements.set(name, `${base}-${shortHash(`${key}/${index}`, 5)}`);
  }

  return {
    register(objects) {
      const all = objects as readonly UntypedObject[];
      for (const object of all)
        if (object.kind === 'ReplicaSet' || object.kind === 'ControllerRevision') nameRevision(object);
      for (const object of all.filter((candidate) => candidate.kind === 'Pod').sort(comparePods)) namePod(object);
      for (const object of all) {
        const { name, uid } = object.metadata;
        const namespace = stripInstanceSuffix(object.metadata.namespace ?? '');
        if (object.kind === 'EndpointSlice' && !replacements.has(name)) {
          const service = object.metadata.labels?.['kubernetes.io/service-name'] ?? name;
          replacements.set(name, `${service}-${shortHash(`${namespace}/${service}`, 5)}`);
        }
        const ref = `${object.kind}/${namespace}/${stripInstanceSuffix(replaceNames(name))}`;
        if (uid !== undefined && !replacements.has(uid)) {
          replacements.set(uid, uuid(ref));
          replacements.set(`pvc-${uid}`, `pvc-${uuid(ref)}`);
        }
        const [, , a = 0, b = 0] = hash(ref);
        const clusterIp = (object.spec as { clusterIP?: string } | undefined)?.clusterIP;
        if (clusterIp !== undefined && /\d/.test(clusterIp)) addresses.set(clusterIp, `10.96.${a}.${1 + (b % 254)}`);
        const podIp = (object.status as { podIP?: string } | undefined)?.podIP;
        if (object.kind === 'Pod' && podIp !== undefined && podIp !== '127.0.0.1')
          addresses.set(podIp, `10.72.${a}.${1 + (b % 254)}`);
      }
    },
    rewrite(object) {
      const text = replaceNames(stripInstanceSuffix(JSON.stringify(object))).replace(
        address,
        (candidate) => addresses.get(candidate) ?? candidate,
      );
      const node =
        object.kind === 'Node'
          ? object.metadata.name
          : (object as UntypedObject & { spec?: { nodeName?: string } }).spec?.nodeName;
      if (node === undefined) return text;
      // All simulated nodes use the loopback address. Give each a distinct one.
      const [a = 0, b = 0] = hash(node);
      return text.replace(/(?<="(?:hostIP|podIP|address)":")127\.0\.0\.1/g, `10.1.${a}.${1 + (b % 254)}`);
    },
  };
}

const token = /[a-z0-9](?:[a-z0-9-]*[a-z0-9])?/g;
const address = /\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b/g;

/** Orders pods by creation time. DaemonSet pods are ordered by node because their creation order varies. */
const comparePods = (a: UntypedObject, b: UntypedObject): number => (getSortKey(a) < getSortKey(b) ? -1 : 1);
function getSortKey({ metadata, spec }: UntypedObject): string {
  const onNode = metadata.ownerReferences?.[0]?.kind === 'DaemonSet';
  const node = (spec as { nodeName?: string } | undefined)?.nodeName ?? '';
  return `${onNode ? node : metadata.creationTimestamp} ${metadata.name}`;
}
