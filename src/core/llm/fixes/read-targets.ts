// A model can name any object that it may read. The rules have not collected every such object, so it is read here.

import pMap from 'p-map';
import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { AwsRef } from '../../../contracts/aws/resources.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { type EvidenceQuery, formatQuery, hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { isKnownKind, nameKind, selectNamespace } from '../../../contracts/kubernetes/any-kind.ts';
import type { AnyKind } from '../../../contracts/kubernetes/core.ts';
import type { ProposedFinding, ProposedStep } from '../../../contracts/llm/investigation.ts';
import { ProgramCommand } from '../../../contracts/remediation/command.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { isDescribable } from '../../diagnosis/aws/collect.ts';
import { collectedKinds } from '../../diagnosis/collect/collect.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { createScopedReader, type ScopedReader, type ToolContext } from '../investigation/reads/reader.ts';
import { isInReadScope } from '../investigation/reads/scope.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { isExactNameOf, isKubectlNameOf } from '../kind-names.ts';
import { findWrittenType } from './commands/kubectl.ts';
import { isReachedInAws, resolveObject, toAwsRef } from './targets.ts';

type NamedObject = ProposedFinding['object'];

/** Opens the reader of an investigation. It is called only if the evidence lacks a target. */
export type OpenReader = () => ScopedReader | Promise<ScopedReader>;

/** Each costs as many requests as a diagnosis. */
const maxNamespaces = 3;
const maxAwsResources = 4;
const concurrency = 8;

/** Lists the objects that the steps of a plan name. A command on an object that can be read must be a typed step. */
const listStepTargets = (plan: readonly ProposedStep[]): NamedObject[] =>
  plan.flatMap(({ target, params }) => {
    const { program, args } = ProgramCommand.safeParse(params.command).data ?? {};
    const kind = program === 'kubectl' && args && findWrittenType(args, target?.namespace ?? undefined);
    return [...(target ? [target] : []), ...(kind ? [{ kind, namespace: target?.namespace ?? null, name: '' }] : [])];
  });

/** Lists the objects that a finding and its plans name. */
export const listNamedObjects = (finding: ProposedFinding | null): NamedObject[] =>
  finding ? [finding.object, ...listStepTargets([...finding.plan, ...(finding.lastingFix?.plan ?? [])])] : [];

/** Returns an {@link OpenReader} that opens a context at most once. */
export function openLazily(open: () => ToolContext | Promise<ToolContext>): OpenReader {
  let reader: Promise<ScopedReader> | undefined;
  return () => (reader ??= Promise.resolve(open()).then(createScopedReader));
}

/**
 * Returns a subject that also has the named objects, and what the safety check needs of their namespaces. They are read
 * as the model's tools read them, so an object that the model may not see stays unknown. So does one whose read fails.
 *
 * @throws MendgateError if the cluster cannot be opened.
 */
export async function readTargets(
  subject: InvestigationSubject,
  named: readonly NamedObject[],
  open: OpenReader,
): Promise<InvestigationSubject> {
  const awsTargets = await readAwsTargets(subject, named.filter(isAwsResource), open);
  const withObjects = await readClusterTargets(subject, named, open);
  return awsTargets ? { ...withObjects, awsTargets } : withObjects;
}

/** Reads the AWS resources that the rules did not reach, or reached only through a log, which may name any Region. */
async function readAwsTargets(
  subject: InvestigationSubject,
  named: readonly NamedObject[],
  open: OpenReader,
): Promise<AwsEvidence | undefined> {
  const refs = named
    .filter((object) => !isReachedInAws(resolveObject(object, subject), subject))
    .flatMap((object) => AwsRef.safeParse(toAwsRef(object)).data ?? [])
    .filter(isDescribable);
  const scope = refs.length > 0 ? (await open()).context.aws : undefined;
  if (scope === undefined) return undefined;
  const distinct = [...new Map(refs.map((ref) => [formatAwsRef(ref), ref])).values()].slice(0, maxAwsResources);
  const [first, ...others] = await Promise.all(distinct.map((ref) => scope.examine(ref)));
  return first && { ...first, resources: [first, ...others].flatMap(({ resources }) => resources) };
}

async function readClusterTargets(
  subject: InvestigationSubject,
  named: readonly NamedObject[],
  open: OpenReader,
): Promise<InvestigationSubject> {
  const { scope, clusterState } = subject;
  if (!hasCluster(clusterState)) return subject;
  const evidence = getClusterState(clusterState);
  const isCollected = (kind: AnyKind, namespace: string | undefined) => evidence.list(kind, namespace).is === 'found';
  const objects = named
    .filter((object) => !isAwsResource(object))
    .map(({ kind, namespace }) => ({ kind, namespace: namespace ?? scope.namespace }))
    .filter(({ namespace }) => namespace === undefined || isInReadScope(scope, namespace))
    .filter(({ kind, namespace }) => !isKnownKind(kind) || !isCollected(kind, namespace));
  if (objects.length === 0) return subject;

  const reader = await open();
  const own = (await Promise.all(objects.map((object) => findListQueries(object, reader)))).flat();
  const namespaces = [...new Set(own.flatMap(({ namespace }) => namespace ?? []))]
    .filter((namespace) => !isCollected('Pod', namespace))
    .slice(0, maxNamespaces);
  const queries = new Map([...own, ...namespaces.flatMap(listSurroundings)].map((item) => [formatQuery(item), item]));
  const read = async (query: EvidenceQuery) => ({ query, result: await reader.read(query) });
  return { ...subject, targetReads: await pMap(queries.values(), read, { concurrency }) };
}

/** Finds the queries that would list an object. A kind without its group can stand for several, which `resolveObject` refuses. */
async function findListQueries(
  { kind, namespace }: { kind: string; namespace: string | undefined },
  reader: ScopedReader,
): Promise<EvidenceQuery[]> {
  if (isKnownKind(kind)) return [{ verb: 'list', kind, namespace: selectNamespace(kind, namespace) }];
  const types = await reader.listTypes().catch(() => []);
  return types
    .filter((type) => isExactNameOf(kind, nameKind(type)) || isKubectlNameOf(kind, nameKind(type)))
    .map((type) => ({ verb: 'list', kind: nameKind(type), namespace: type.namespaced ? namespace : undefined }));
}

const listSurroundings = (namespace: string): EvidenceQuery[] => [
  ...[...collectedKinds]
    .filter((kind) => selectNamespace(kind, namespace) !== undefined)
    .map((kind) => ({ verb: 'list', kind, namespace }) as const),
  { verb: 'signals', of: 'changes', namespace },
];
