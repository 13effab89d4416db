// Looks up what the values of a plan name. The safety check names each reference that stays unknown.

import type { AwsEvidence, AwsReference, AwsResourceEvidence, StackUpdate } from '../../contracts/aws/evidence.ts';
import { awsResourceTypes, findSetting } from '../../contracts/aws/resource-types/registry.ts';
import type { AwsRef } from '../../contracts/aws/resources.ts';
import type { FieldDiff } from '../../contracts/changes/change.ts';
import type { ReversedChange } from '../../contracts/changes/revert.ts';
import { MendgateError, rethrowPostponed } from '../../contracts/common/errors.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatReference, listReferences } from '../actions/aws/references.ts';
import {
  findReferenceType,
  listAddressedResources,
  listPlainNames,
  type PlainName,
} from '../evidence/aws/named-resources.ts';
import { getLastPart } from '../evidence/history/aws/calls.ts';
import { skewSeconds } from '../evidence/history/aws/compare.ts';
import type { Aws, AwsAccount } from '../platform/ports/aws.ts';

/** What a plan would write to one resource, with the stack and the time of the change that this undoes. */
export interface PlannedWrite extends Pick<ReversedChange, 'stack' | 'at'> {
  object: AwsRef;
  /** `before` is the present value. */
  fields: readonly FieldDiff[];
}

const maxReads = 40;

/** Makes each read once. One that fails, or exceeds the limit, returns undefined. */
function createReads(open: () => Promise<AwsAccount>) {
  const results = new Map<string, Promise<unknown>>();
  let account: Promise<AwsAccount> | undefined;
  async function read<T>(key: string, request: (account: AwsAccount) => Promise<T>): Promise<T | undefined> {
    account ??= open();
    if (!results.has(key) && results.size < maxReads) results.set(key, account.then(request));
    try {
      return (await results.get(key)) as T | undefined;
    } catch (error) {
      if (error instanceof MendgateError) return rethrowPostponed(error);
      throw error;
    }
  }
  return {
    lookUp: (ref: AwsRef, reference: AwsReference) =>
      read(`${formatAwsRef(ref)} ${formatReference(reference)}`, (account) => account.lookUp(ref, reference)),
    list: (kind: string) => read(kind, (account) => account.list(kind)),
    /** Lists the update that made a change, and the later ones. */
    async listUpdates({ stack, at }: PlannedWrite): Promise<StackUpdate[]> {
      if (stack === undefined || at === undefined) return [];
      return (
        (await read(`${stack} ${at}`, (account) => account.listStackUpdates(stack, addSeconds(at, -skewSeconds)))) ?? []
      );
    },
  };
}
type Reads = ReturnType<typeof createReads>;

/** Adds to each resource of the evidence whether what a write would point it to exists. */
export async function lookUpReferences(
  aws: Aws,
  evidence: AwsEvidence,
  writes: readonly PlannedWrite[],
  session: string,
): Promise<void> {
  const reads = createReads(() => aws.open(evidence.subject, 'reader', { session }));
  for (const write of writes) {
    const resource = evidence.resources.find(({ ref }) => formatAwsRef(ref) === formatAwsRef(write.object));
    if (resource === undefined) continue;
    const versions = write.fields.flatMap((field) => listReferences(resource.ref.kind, field));
    const named = await identifyResources(reads, resource, write, evidence.subject);
    for (const reference of [...versions, ...named].filter(({ isElsewhere }) => !isElsewhere)) {
      const status = await reads.lookUp(resource.ref, reference);
      if (status !== undefined) resource.references = { ...resource.references, [formatReference(reference)]: status };
    }
    if (named.length > 0) addStackFacts(resource, await reads.listUpdates(write));
  }
}

/** Lists the resources that a write names, and adds the types of its plain names to the evidence. */
async function identifyResources(reads: Reads, resource: AwsResourceEvidence, write: PlannedWrite, location: Resource) {
  const fields = write.fields.filter(({ path }) => findSetting(resource.ref.kind, path).namesResources);
  const references = fields.flatMap((field) => listAddressedResources(field, location));
  for (const plain of fields.flatMap((field) => listPlainNames(field, location))) {
    const type = await identifyName(reads, write, plain);
    if (type === undefined) continue;
    const reference = { type, name: plain.name };
    resource.namedResources = [...(resource.namedResources ?? []), reference];
    references.push(reference);
  }
  return references;
}

/**
 * Finds the type of resource that a plain name stands for. A deleted resource is in no list, so its type comes from the
 * stack that deleted it, or from the resource whose name has taken its place. The name of the variable is not enough,
 * because `TABLE_NAME` can also name an SQL table.
 */
async function identifyName(reads: Reads, write: PlannedWrite, { name, replaced, suggestedType }: PlainName) {
  const names = replaced === undefined ? [name] : [name, replaced];
  if (suggestedType !== undefined)
    for (const candidate of names)
      if ((await reads.lookUp(write.object, { type: suggestedType, name: candidate })) === 'active')
        return suggestedType;

  // A single word, such as the name of a mode, can equal the name of a resource by chance.
  const distinctive = names.filter((candidate) => !/^[a-z]+$/i.test(candidate));
  const deleted = (await reads.listUpdates(write))
    .flatMap((update) => update.deleted)
    .filter(({ id }) => getLastPart(id) === name)
    .flatMap(({ kind }) => findReferenceType(kind) ?? [])
    .find((type) => (suggestedType ? type === suggestedType : distinctive.includes(name)));
  if (deleted !== undefined || suggestedType !== undefined || distinctive.length === 0) return deleted;

  for (const { kind } of awsResourceTypes.filter(({ isCalledByName }) => isCalledByName))
    if ((await reads.list(kind))?.refs.some((ref) => distinctive.includes(ref.name))) return findReferenceType(kind);
  return undefined;
}

function addStackFacts(resource: AwsResourceEvidence, updates: readonly StackUpdate[]): void {
  if (updates.length === 0) return;
  const role = getLastPart(String(resource.settings?.role));
  resource.stackUpdates = {
    hasChangedPolicy: updates.flatMap(({ policies }) => policies).some(({ roles }) => roles?.includes(role) ?? true),
    isInProgress: updates.some(({ to }) => to === undefined),
  };
}
