import { listOtherParts } from '../../contracts/changes/revert.ts';
import type { ActionCall, Target } from '../../contracts/remediation/plan.ts';
import { listCalls } from '../../contracts/remediation/sequence.ts';
import type { Action } from './action.ts';
import { redeployService, rollBackAlias, scaleService, setGroupSize, setNodeGroupSize } from './aws/compute.ts';
import { growStorage, redriveQueue } from './aws/data.ts';
import { setSettings } from './aws/set.ts';
import { recreateObject, revertChange } from './changes/release.ts';
import { deleteObject } from './objects/deletion.ts';
import { objectActions } from './objects/registry.ts';
import { patchObject } from './patch-object.ts';
import { runCommand } from './run-command.ts';
import { defineSequence } from './sequence.ts';
import { setCommand, setEnv, setImage, setProbe } from './workloads/containers.ts';
import {
  setGracePeriod,
  setPullSecret,
  setReference,
  setScheduling,
  setSecurityContext,
  setServiceAccount,
  setVolumes,
  useClusterDns,
} from './workloads/pod-spec.ts';
import { repeatChange } from './workloads/repeat-change.ts';
import { setResources } from './workloads/resources.ts';
import { restartWorkload, resumeRollout, rollBackWorkload, scaleWorkload, setStrategy } from './workloads/rollouts.ts';

/** All executable actions. */
export const actions: readonly Action[] = [
  setResources,
  setImage,
  setProbe,
  setEnv,
  setCommand,
  setReference,
  setVolumes,
  setPullSecret,
  setServiceAccount,
  setScheduling,
  setSecurityContext,
  setGracePeriod,
  useClusterDns,
  setStrategy,
  rollBackWorkload,
  restartWorkload,
  scaleWorkload,
  resumeRollout,
  ...objectActions,
  patchObject,
  deleteObject,
  revertChange,
  recreateObject,
  setSettings,
  redeployService,
  scaleService,
  setGroupSize,
  setNodeGroupSize,
  rollBackAlias,
  redriveQueue,
  growStorage,
];

const sequence = defineSequence(findAction);

/** Returns the executable action with this id, if there is one. */
export function findAction(id: string): Action | undefined {
  return [...actions, repeatChange, runCommand, sequence].find((action) => action.id === id);
}

/** Pairs each object of a call with the action that changes it. A sequence and the undoing of a release have several. */
export function listCallParts(
  call: Pick<ActionCall, 'id' | 'params'>,
  target: Target,
): { action: Action; target: Target }[] {
  if (call.id === sequence.id)
    return listCalls({ ...call, target }).flatMap((step) => listCallParts(step, step.target));
  const others = listOtherParts(call).map(({ object, manifest }) => ({
    id: (manifest ? recreateObject : revertChange).id,
    target: object,
  }));
  return [{ id: call.id, target }, ...others].flatMap(({ id, target }) => {
    const action = findAction(id);
    return action ? { action, target } : [];
  });
}
