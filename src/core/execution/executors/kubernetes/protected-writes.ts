import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { PatchOp } from '../../../../contracts/common/json.ts';
import { nameKindOf } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject, ObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { findProtection } from '../../../../shared/kubernetes/protection.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';

/**
 * Returns a client that refuses to write what is protected, whatever RBAC allows and whatever a stored plan says. It also
 * gives no object an owner and changes no finalizer, because either can make the garbage collector delete dependents.
 *
 * A refused write throws `Forbidden`, and nothing is sent.
 */
export function refuseProtectedWrites(cluster: Cluster): Cluster {
  async function check(ref: ObjectRef, indirectly?: string): Promise<void> {
    const name = findProtection(ref, await cluster.getOwnNamespace?.())?.name ?? indirectly;
    if (name === undefined) return;
    const message = `Mendgate never changes ${name}, so it did not write ${formatResource(ref)}`;
    throw new MendgateError('Forbidden', message, 'A user must make this change.');
  }
  return {
    ...cluster,
    async patch(ref, ops, options) {
      await check(ref, ops.some(writesOwnership) ? 'owner references or finalizers' : undefined);
      return cluster.patch(ref, ops, options);
    },
    async create(object, options) {
      const { namespace, name } = object.metadata;
      await check({ kind: nameKindOf(object), namespace, name }, hasOwner(object) ? 'owner references' : undefined);
      return cluster.create(object, options);
    },
    async delete(ref, uid, options) {
      // A controller deletes the token Secrets of an account, although they have no owner reference.
      await check(ref, ref.kind === 'ServiceAccount' ? 'Secrets, even by deleting their account' : undefined);
      return cluster.delete(ref, uid, options);
    },
    async evict(pod, options) {
      await check({ kind: 'Pod', namespace: pod.namespace, name: pod.name });
      return cluster.evict(pod, options);
    },
  };
}

const writesOwnership = ({ op, path }: PatchOp): boolean =>
  op !== 'test' && /^(?:\/metadata)?$|^\/metadata\/(?:ownerReferences|finalizers)(?:\/|$)/.test(path);

/** The copy of a failed Job keeps its CronJob, which otherwise could start another run at the same time. */
const hasOwner = ({ kind, metadata }: KubeObject): boolean =>
  (metadata.ownerReferences ?? []).some((owner) => kind !== 'Job' || owner.kind !== 'CronJob');
