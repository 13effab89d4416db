import type { RecordedCall } from '../../../src/adapters/demo/index.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { addPreparation, breakWeb, withExecutor, withSteps } from '../../support/server/plans.ts';

/** What happens to the last of four steps. A `non-idempotent` one needs a human if its result is unknown. */
export type LastStep = 'applied' | 'harmful' | 'denied' | 'non-idempotent';

/** Makes the plan create, patch, evict and patch again, over a connection that loses requests and responses. */
export function withMultiStepPlan(ports: Ports, lastStep: LastStep, isLost: () => boolean): Ports {
  const send = async <T>(write: () => Promise<T>): Promise<T> => {
    const lost = new MendgateError('Unavailable', 'connection reset', 'Injected by the simulation.');
    if (isLost()) throw lost;
    const result = await write();
    if (isLost()) throw lost;
    return result;
  };
  const deny = () => Promise.reject(new MendgateError('Unprocessable', 'denied', 'Injected by the simulation.'));
  const unreliable = withExecutor(ports, (cluster) => ({
    create: (...args) => send(() => cluster.create(...args)),
    delete: (...args) => send(() => cluster.delete(...args)),
    evict: (...args) => send(() => cluster.evict(...args)),
    patch: (ref, ...args) =>
      lastStep === 'denied' && ref.kind === 'Deployment' ? deny() : send(() => cluster.patch(ref, ...args)),
  }));
  const idempotent = lastStep !== 'non-idempotent';
  return withSteps(unreliable, async (steps, cluster) =>
    addPreparation(
      (lastStep === 'harmful' ? await breakWeb(steps, cluster) : steps).map((step) => ({ ...step, idempotent })),
      cluster,
    ),
  );
}

/** Formats a write for comparison with `listExpectedWrites`. */
export const formatWrite = ({ verb, ref }: RecordedCall): string => `${verb} ${ref.kind}`;

/** Lists the writes that the cluster must receive: each exactly once, and in this order. */
export function listExpectedWrites(plan: { isMultiStep: boolean; isFixApplied: boolean; stays: boolean }): string[] {
  const fix = plan.isFixApplied ? ['patch Deployment'] : [];
  const forward = [...(plan.isMultiStep ? ['create Service', 'patch Service', 'evict Pod'] : []), ...fix];
  return plan.stays ? forward : [...forward, ...fix, ...(plan.isMultiStep ? ['patch Service', 'delete Service'] : [])];
}
