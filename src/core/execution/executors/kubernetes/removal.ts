// Deletes an object, and then what its controller has created. Every deletion keeps the other dependents, because one of
// them can be a Secret, which Mendgate cannot see.

import pMap from 'p-map';
import * as z from 'zod';
import { copyAsJson, type Json } from '../../../../contracts/common/json.ts';
import { type KubeObject, ObjectRef } from '../../../../contracts/kubernetes/core.ts';
import {
  describePendingDeletion,
  isGeneratedBy,
  listGeneratedKinds,
} from '../../../../shared/kubernetes/dependents.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { ExecutionContext, StepResult } from '../executor.ts';
import { type ClusterWriter, formatName, openForExecution } from './client.ts';

/** One instance of an object. */
const Instance = z.strictObject({ ref: ObjectRef, uid: z.string() });
export type Instance = z.infer<typeof Instance>;

/** A dependent loses its owner reference when its owner goes, so it is recorded before that. */
const Progress = z.object({ dependents: z.array(Instance).default([]) });

const concurrency = 8;

/** Lists the objects that the controller of an object has created. */
export async function listGenerated(cluster: Cluster, owner: KubeObject): Promise<KubeObject[]> {
  const lists = listGeneratedKinds(owner.kind).map((kind) => cluster.list(kind, owner.metadata.namespace));
  return (await Promise.all(lists)).flat().filter((object) => isGeneratedBy(object, owner));
}

/** Identifies the instance of an object that was read. */
export const toInstance = ({ kind, metadata: { namespace, name, uid = '' } }: KubeObject): Instance =>
  Instance.parse({ ref: { kind, namespace, name }, uid });

/**
 * Starts or continues the deletion of an object. Its dependents are deleted once it is gone, so that nothing replaces
 * them. An object that stays is reported, and never forced.
 *
 * @param findObjection - Says why the object must be kept. It is asked just before the deletion.
 */
export async function removeObject(
  root: Instance,
  context: ExecutionContext,
  findObjection: (object: KubeObject) => string | undefined,
): Promise<StepResult> {
  const writer = await openForExecution(context);
  const { cluster, options } = writer;
  const name = formatName(root.ref);
  const object = await readInstance(cluster, root);
  const objection = object && !object.metadata.deletionTimestamp ? findObjection(object) : undefined;
  if (objection !== undefined) return { outcome: 'refused', message: objection };

  const dependents = new Map(Progress.parse(context.output).dependents.map((item) => [item.uid, item]));
  const toOutput = () => (dependents.size > 0 ? { dependents: copyAsJson([...dependents.values()]) as Json } : {});
  const record = async (found: readonly KubeObject[]) => {
    for (const item of found.map(toInstance)) dependents.set(item.uid, item);
    if (found.length > 0) await context.reportProgress(toOutput());
  };
  const hasDependents = ({ ref }: Instance) => listGeneratedKinds(ref.kind).length > 0;
  const staying =
    (await removeOwners(writer, [root], record)) ??
    // No controller has more than two levels below it.
    (await removeOwners(writer, [...dependents.values()].filter(hasDependents), record));
  if (staying !== undefined) {
    const message = `${formatName(toInstance(staying).ref)} ${describePendingDeletion(staying)}`;
    return { outcome: 'pending', message, output: toOutput() };
  }
  const leaves = [...dependents.values()].filter((item) => !hasDependents(item));
  await pMap(leaves, ({ ref, uid }) => cluster.delete(ref, uid, options), { concurrency });
  return object === undefined && context.attempt !== 'poll' && dependents.size === 0
    ? { outcome: 'already_done', message: `${name} is already gone` }
    : { outcome: 'done', message: `deleted ${name}`, ...(dependents.size > 0 && { output: { dependents: [] } }) };
}

/** Records the dependents of each owner, and deletes it. Returns one that is not gone yet. */
async function removeOwners(
  { cluster, options }: ClusterWriter,
  owners: readonly Instance[],
  record: (dependents: readonly KubeObject[]) => Promise<void>,
): Promise<KubeObject | undefined> {
  let staying: KubeObject | undefined;
  for (const owner of owners) {
    const object = await readInstance(cluster, owner);
    if (object === undefined) continue;
    if (!object.metadata.deletionTimestamp) {
      await record(await listGenerated(cluster, object));
      await cluster.delete(owner.ref, owner.uid, options);
    }
    staying ??= await readInstance(cluster, owner);
  }
  return staying;
}

async function readInstance(cluster: Cluster, { ref, uid }: Instance): Promise<KubeObject | undefined> {
  const object = await cluster.get(ref);
  return object?.metadata.uid === uid ? object : undefined;
}
