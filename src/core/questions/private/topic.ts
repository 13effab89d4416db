// Finds what a question names. Only what the asker may read is searched, so any other name is as unknown as a typo.

import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { QuestionTopic } from '../../../contracts/llm/overview.ts';
import { getProjectLimit } from '../../../contracts/tenancy/project.ts';
import { inferWorkloadName } from '../../alerts/workload-names.ts';
import { longRunningKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../evidence/finding.ts';
import { listOwnClusters, type OwnCluster } from '../../platform/access/tenancy/projects.ts';
import { loadTenants } from '../../platform/access/tenancy/tenants.ts';
import type { Ports } from '../../platform/ports/ports.ts';

type TopicPorts = Pick<Ports, 'store' | 'inventory' | 'clusters' | 'aws'>;

/** A topic, and where its names could not be looked up. */
export interface FoundTopic extends QuestionTopic {
  gaps: string[];
}

const maxClusters = 10;
/** Each costs a request for each kind. */
const maxSearchedNamespaces = 20;
const maxRegions = 3;
const maxListBytes = 8_000_000;
const searchedKinds = [...longRunningKinds, 'CronJob'] as const;
const searchedAwsKinds = [
  'AWS::Lambda::Function',
  'AWS::ECS::Service',
  'AWS::RDS::DBInstance',
  'AWS::SQS::Queue',
  'AWS::DynamoDB::Table',
];
/** A chart often puts the name of its release before that of a workload. */
const nameLabels = ['app.kubernetes.io/name', 'app'];

/** Lists the words that can be names. `cart.shop` also has its parts, and the name of a pod that of its workload. */
function listWords(text: string): ReadonlySet<string> {
  const words = text.toLowerCase().split(/[^\p{L}\d._-]+/u);
  return new Set(
    words.flatMap((word) => [word, ...word.split('.')]).flatMap((word) => [word, inferWorkloadName(word) ?? word]),
  );
}

/**
 * Finds the topic of a question: what it names, or else the topic of the previous question, or else all that the user has.
 *
 * @param session - Names the reader in audit logs.
 */
export async function findTopic(
  ports: TopicPorts,
  user: Principal,
  { text, previous, session }: { text: string; previous: QuestionTopic | undefined; session: string },
): Promise<FoundTopic> {
  const words = listWords(text);
  const preferred = previous?.cluster ?? ports.inventory.defaultCluster;
  const all = (await listOwnClusters(ports, user)).sort(
    (a, b) => Number(b.id === preferred) - Number(a.id === preferred),
  );
  // The ID of an EKS cluster can be an ARN, which ends with its name.
  const named = all.filter(({ id }) => words.has(id.toLowerCase().replace(/.*[:/@]/, '')));
  const territories = named.length > 0 ? named : all;
  const gaps = new Set<string>();
  if (territories.length > maxClusters) gaps.add(`Only ${maxClusters} clusters were searched. Name the cluster`);
  const search: Search = { words, session, gaps };
  const matches = await Promise.all(
    territories.slice(0, maxClusters).map(async (territory) => ({
      id: territory.id,
      subjects: await searchCluster(ports, territory, search),
    })),
  );
  const toTopic = (topic: Omit<QuestionTopic, 'otherClusters'>, others: readonly { id: string }[] = []) => ({
    ...topic,
    otherClusters: others.slice(0, maxClusters).map(({ id }) => id),
    gaps: [...gaps],
  });

  const withWorkloads = matches.filter(({ subjects }) => subjects.some(({ kind }) => kind !== 'Namespace'));
  const [best, ...others] =
    withWorkloads.length > 0 ? withWorkloads : matches.filter(({ subjects }) => subjects.length > 0);
  if (best) return toTopic({ cluster: best.id, subjects: best.subjects }, others);
  const hasAws = await mayReadAws(ports, user);
  const resource = hasAws && named.length === 0 ? await searchAws(ports, search) : undefined;
  if (resource) return toTopic({ subjects: [resource] });

  const [first, ...rest] = territories;
  if (
    previous &&
    !previous.isDefault &&
    (previous.cluster ? previous.cluster === first?.id : hasAws && named.length === 0)
  ) {
    const subjects = previous.subjects.filter((item) => !previous.cluster || first?.isOwn(item.namespace ?? item.name));
    if (subjects.length > 0) return toTopic({ cluster: previous.cluster, subjects });
  }
  const subjects = (first?.namespaces ?? []).map((name) => ({ kind: 'Namespace', name }));
  return toTopic({ cluster: first?.id, subjects, ...(named.length === 0 && { isDefault: true }) }, rest);
}

/** No project owns AWS resources, and only the primary tenant has the deployment's account. */
export const mayReadAws = async ({ store, aws }: Pick<Ports, 'store' | 'aws'>, user: Principal): Promise<boolean> =>
  aws.regions.length > 0 && !getProjectLimit(user) && (await loadTenants(store, user.tenant)).primary === user.tenant;

interface Search {
  words: ReadonlySet<string>;
  session: string;
  gaps: Set<string>;
}

/** Returns a function that records why a place could not be searched, and finds nothing. */
const toGap =
  ({ gaps }: Search, place: string) =>
  (error: unknown): [] => {
    if (!(error instanceof MendgateError)) throw error;
    if (![...gaps].some((gap) => gap.startsWith(`${place} `)))
      gaps.add(`${place} could not be searched: ${error.message}`);
    return [];
  };

/** Returns what the words name in a cluster. */
async function searchCluster({ clusters }: TopicPorts, territory: OwnCluster, search: Search) {
  const { id: cluster, namespaces, isOwn } = territory;
  const { words, session, gaps } = search;
  const namedFirst = namespaces?.toSorted((a, b) => Number(words.has(b)) - Number(words.has(a)));
  const onCut = () => void gaps.add(`Only a part of cluster ${cluster} was searched. Name the namespace`);
  if (namedFirst && namedFirst.length > maxSearchedNamespaces && !words.has(namedFirst[0] ?? '')) onCut();
  const options = { omitManagedFields: true, limit: { bytes: maxListBytes, onCut }, onOmitted: () => undefined };
  const client = clusters.open(cluster, 'reader', { session });
  const list = (kind: Kind, namespace?: string): Promise<KubeObject[]> =>
    client
      .then((opened) => (opened.listableKinds?.includes(kind) === false ? [] : opened.list(kind, namespace, options)))
      .catch(toGap(search, `Cluster ${cluster}`));

  const places = namedFirst?.slice(0, maxSearchedNamespaces) ?? [undefined];
  const lists = await Promise.all(places.flatMap((place) => searchedKinds.map((kind) => list(kind, place))));
  const workloads = lists.flat().filter(({ metadata }) => isOwn(metadata.namespace ?? ''));
  // A namespace whose workloads were all deleted is still worth a question.
  const existing = namespaces ?? [
    ...workloads.map(({ metadata }) => metadata.namespace ?? ''),
    ...(await list('Namespace')).map(({ metadata }) => metadata.name),
  ];
  const named = [...new Set(existing)].filter((name) => name !== '' && isOwn(name) && words.has(name));
  return matchNames(words, workloads, named);
}

/** Selects the workloads that words name, and the named namespaces that have none of them. */
function matchNames(
  words: ReadonlySet<string>,
  workloads: readonly KubeObject[],
  namespaces: readonly string[],
): Resource[] {
  const byName = workloads.filter(({ metadata }) => words.has(metadata.name));
  const isUnmatched = (word: string) =>
    words.has(word) && !namespaces.includes(word) && !byName.some(({ metadata }) => metadata.name === word);
  const byLabel = workloads.filter(({ metadata }) =>
    nameLabels.some((label) => isUnmatched(metadata.labels?.[label] || ' ')),
  );
  const matched = [...new Set([...byName, ...byLabel])].map(toTarget);
  // A namespace says which of several workloads with one name is meant.
  const isInNamed = ({ namespace = '' }: Resource) => namespaces.includes(namespace);
  const selected = matched.filter(
    (item) => isInNamed(item) || !matched.some((other) => other.name === item.name && isInNamed(other)),
  );
  const whole = namespaces.filter((name) => !selected.some(({ namespace }) => namespace === name));
  return [...selected, ...whole.map((name) => ({ kind: 'Namespace', name }))];
}

async function searchAws({ aws }: TopicPorts, search: Search): Promise<Resource | undefined> {
  const found = aws.regions.slice(0, maxRegions).flatMap((region) => {
    const opening = aws.open({ region, isOwnAccount: true }, 'reader', { session: search.session });
    const list = async (kind: string): Promise<Resource[]> => {
      const reader = await opening;
      return (await reader.list(kind)).refs.map((ref) => ({ ...ref, account: reader.id, region }));
    };
    return searchedAwsKinds.map((kind) => list(kind).catch(toGap(search, `AWS Region ${region}`)));
  });
  return (await Promise.all(found)).flat().find(({ name }) => search.words.has(name.toLowerCase()));
}
