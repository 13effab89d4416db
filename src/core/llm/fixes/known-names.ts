// Untrusted text can tell a model to send data to an attacker's host, or to run an attacker's image. So a step may name only
// what its own target's configuration and history have, what an owner's settings have, and the Services near that target.
// What else the model or the rules have read plays no part.

import ipaddr from 'ipaddr.js';
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import { truncateText } from '../../../text/text.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { isComment, listAssignments } from '../../actions/safety/effects/assignments.ts';
import { endsLikeFile } from '../../actions/safety/effects/file-names.ts';
import { serviceReference } from '../../actions/safety/effects/meaning.ts';
import { listNames, type Name } from '../../actions/safety/effects/names.ts';
import { listUsedConfigMaps, listUsers } from '../../actions/safety/effects/relatives.ts';
import { findWorkload, getRevisions, listWorkloadPods } from '../../actions/workloads/workload.ts';
import { findAwsView } from '../../evidence/aws/view.ts';
import { listKeys, listValues } from '../../evidence/changes/fields.ts';
import { resolveAddress } from '../../evidence/cluster/network/resolve.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { checkServerAddress } from '../../policy/command-guard/servers.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { type Configuration, hasWholeName, toConfiguration } from '../unknown-names.ts';
import { hideExclusions, listExclusions, toPlace } from './exclusions.ts';
import { getSurroundings } from './targets.ts';

/** The names that a step may use. */
export interface KnownNames {
  /** Whether a name is known. */
  has(name: Name): boolean;
  /** The keys of the names in the targets' denylists. Those may stay there. */
  exclusions: ReadonlySet<string>;
}

/** The configuration of some objects, and the hosts in it, each alone and with its paths. */
interface OwnNames {
  configuration: Configuration;
  hosts: ReadonlySet<string>;
  /** The hosts that are used as addresses, and are not only words in a list or a line. */
  addresses: ReadonlySet<string>;
  exclusions: ReadonlySet<string>;
  /** The namespaces of the Services that a route or a webhook names. */
  namespaces: readonly string[];
}

/** These addresses reach no other machine, or are ranges of the private network (RFC 1918). */
const ownAddress =
  /^(?:(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0|::1?)(?:\/.*)?|(?:10\.\d+|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.\d+\.\d+\/(?:[89]|[1-3]\d))$/;

/**
 * Returns the names that are known for a step on these targets.
 *
 * @param settings - Further values that an owner has set, such as the address of a connection.
 */
export function readKnownNames(
  subject: InvestigationSubject,
  targets: readonly Resource[],
  settings: readonly string[] = [],
): KnownNames {
  const { cluster } = getSurroundings(subject);
  const own = toOwnNames([settings, targets.map((target) => listOwnValues(cluster, target))]);
  const users = targets.flatMap((target) => listUsers(cluster, target));
  const ofUsers = users.map((user) => toOwnNames(listOwnValues(cluster, toTarget(user))));
  // Anyone who can create a workload can mount a ConfigMap, which must not make a name known to its other users.
  const isOwn = (test: (names: OwnNames) => boolean) => test(own) || (users.length > 0 && ofUsers.every(test));
  const isOwnWord = (text: string) => isOwn(({ configuration }) => hasWholeName(configuration, text));
  const home = targets.find((target) => !isAwsResource(target))?.namespace;

  function isReachable({ metadata: { namespace }, spec }: Service): boolean {
    const calls = ({ hosts, namespaces }: OwnNames) =>
      namespaces.includes(namespace ?? '') ||
      [...hosts].some((host) => findNamespace(cluster, host, home) === namespace);
    // Any other Service leads wherever its external name or its endpoints say.
    const selectsPods = spec.type !== 'ExternalName' && Object.keys(spec.selector ?? {}).length > 0;
    return selectsPods && (namespace === home || isOwn(calls));
  }

  return {
    exclusions: own.exclusions,
    has(name) {
      const { type, text, path = '' } = name;
      const isConfigured = (host: string) =>
        isOwn(({ hosts, addresses }) => (isAddress(name) ? addresses : hosts).has(host));
      if (type === 'global' || type === 'user') return isOwnWord(text);
      if (ownAddress.test(text + path) || isConfigured(text + path)) return true;
      if (checkServerAddress(text, subject.inspector.trustedServers, false).verdict === 'allow') return true;
      const service = findService(cluster, text, home);
      if (service !== undefined)
        return isReachable(service) || (type === 'word' ? isOwnWord(text) : isOwn(({ hosts }) => hosts.has(text)));
      // A name without dots can be one that the file itself defines, such as an upstream of nginx.
      const isInternal = !text.includes('.') || clusterSuffix.test(text);
      return type === 'word' || (isOwnWord(text) && (isInternal || !isAddress(name)));
    },
  };
}

/** Whether its place or its form shows that a name is connected to. */
const isAddress = ({ type, path, isBare }: Name): boolean => path !== undefined || (type === 'host' && !isBare);

/** Whether a kind binds a role. A binding is repaired for the workload that fails, so it can have the names of that. */
export const isBinding = (kind: string): boolean => /^(?:Cluster)?RoleBinding$/.test(kind);

/** Shows a name only in part, because it could be a link. */
export const formatName = (name: string): string => truncateText(name.replace(/^\w+:\/\/|[^\w.:/@*$-]/g, ''), 60);

/** What the cluster's DNS appends to the name of a Service. Whoever owns another domain can serve any name in it. */
const clusterSuffix = /\.svc(?:\.cluster(?:\.local\.?)?)?$/;

function findService(cluster: ClusterState, host: string, namespace: string | undefined): Service | undefined {
  const isName = /^[\w.-]+$/.test(host) && (clusterSuffix.test(host) || !/\.svc\.|\.$/.test(host));
  if (!isName) return undefined;
  const found = resolveAddress(cluster, { text: host, host: host.replace(/\.$/, '') }, namespace);
  if (found.to !== 'service') return undefined;
  // Only the pods of a headless Service have names below its own. Otherwise, `www.orders.shop` is a public name.
  const labels = host.replace(clusterSuffix, '').split('.');
  const isBelow = labels.length > 2 && !ipaddr.IPv4.isValidFourPartDecimal(host);
  return isBelow && asRecord(found.service.spec).clusterIP !== 'None' ? undefined : found.service;
}

/** Returns the namespace that a configured host is in, even if its Service does not exist. */
function findNamespace(cluster: ClusterState, host: string, home: string | undefined): string | undefined {
  const found = resolveAddress(cluster, { text: host, host }, home);
  if (found.to === 'unresolved') return undefined;
  return found.to === 'service' ? found.service.metadata.namespace : found.namespace;
}

function toOwnNames(values: unknown[]): OwnNames {
  const all = [...listValues(values).values()]
    // Tools and controllers write annotations, and a comment configures nothing.
    .filter(({ schema }) => !/\.annotations\b/.test(schema))
    .map((field) => ({ ...field, text: field.text.includes('\n') ? dropComments(field.text) : field.text }));
  const fields = all.map((field) => ({ ...field, text: hideExclusions(field.text, toPlace(field)) }));
  const hosts = fields
    .flatMap(({ name, text }) => listNames(text, name))
    .filter(({ type }) => type === 'host' || type === 'domain');
  // A setting whose only value is a host leads there, whatever it is called.
  const onlyValues = fields
    .flatMap(({ text }) => [text, ...listAssignments(text).map(({ value }) => value)])
    .map((value) => value.trim().toLowerCase())
    .filter((value) => !endsLikeFile(value));
  const toTexts = (names: Name[]) => names.flatMap(({ text, path = '' }) => [text, text + path]);
  return {
    configuration: toConfiguration(fields.map(({ name, text }) => [name, text])),
    hosts: new Set(toTexts(hosts)),
    addresses: new Set([...toTexts(hosts.filter(isAddress)), ...onlyValues]),
    exclusions: new Set(all.flatMap((field) => listExclusions(field.text, toPlace(field)))),
    namespaces: fields.flatMap(({ schema, name, text }) =>
      name === 'namespace' && serviceReference.test(schema) ? text : [],
    ),
  };
}

const dropComments = (file: string): string =>
  file
    .split('\n')
    .filter((line) => !isComment(line))
    .join('\n');

/** Lists the settings of a resource, its revisions and the ConfigMaps that they use, and the recorded changes of those. */
function listOwnValues(cluster: ClusterState, target: Resource): unknown[] {
  if (isAwsResource(target)) {
    const view = findAwsView(cluster, target);
    return [view?.ref, view?.state, view?.settings, view?.changes.map(({ diff = [] }) => diff.map(toValues))];
  }
  const objects = findObject(cluster, target);
  const workload = findWorkload({ cluster, target });
  const templates =
    'refused' in workload ? [] : getRevisions(cluster, workload).earlier.map(({ template }) => template);
  const pods = 'refused' in workload ? objects : listWorkloadPods(cluster, workload.object);
  const specs = [...objects, ...templates].map(({ spec }) => spec);
  const configMaps = listUsedConfigMaps(cluster, target.namespace, specs);
  const keys = new Set([toTargetKey(target), ...configMaps.map(toObjectKey)]);
  const history = cluster.signals('changes', target.namespace);
  const changes = (history.is === 'found' ? history.items : []).filter(({ object }) => keys.has(toTargetKey(object)));
  return [
    [...objects, ...configMaps].map(toSettings),
    templates.map(({ spec }) => spec),
    pods.map(({ status }) => asRecord(status).podIP),
    changes.flatMap(({ diff = [] }) => diff.filter(({ path }) => !path.includes('annotations')).map(toValues)),
  ];
}

/** Returns both values of a change under the last keys of their field, which say what the values were for. */
const toValues = ({ path, before, after }: FieldDiff) =>
  [before, after].map((value) => ({
    name: listKeys(path)
      .filter((key) => key !== 'value')
      .slice(-2)
      .join(' '),
    value,
  }));

const toSettings = ({ apiVersion: _version, kind: _kind, status: _status, metadata, ...settings }: KubeObject) => ({
  ...settings,
  // Whoever creates an object can name it after any host, and the model chooses its target.
  name: metadata.name.includes('.') ? undefined : metadata.name,
});
