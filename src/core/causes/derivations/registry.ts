import type { Candidate, Derivation, DerivationContext } from '../../actions/action.ts';
import { awsDerivations } from './aws.ts';
import { objectDerivations } from './objects/registry.ts';
import { imageDerivations, restoreImage } from './workloads/images.ts';
import { podSpecDerivations } from './workloads/pod-spec.ts';
import { correctProbePort, probeDerivations } from './workloads/probes.ts';
import { raiseMemory, resourceDerivations } from './workloads/resources.ts';
import { undoFaultyChange, undoRelease } from './workloads/rollback.ts';
import { rolloutDerivations } from './workloads/rollouts.ts';
import { schedulingDerivations } from './workloads/scheduling.ts';
import { correctAddress, settingDerivations } from './workloads/settings.ts';

/** All derivations in order of preference: a known right value, undoing the change, an inferred value, then anything wider. */
export const derivations: readonly Derivation[] = [
  restoreImage,
  raiseMemory,
  correctProbePort,
  correctAddress,
  undoFaultyChange,
  ...rolloutDerivations,
  ...imageDerivations,
  ...probeDerivations,
  ...resourceDerivations,
  ...schedulingDerivations,
  ...settingDerivations,
  ...podSpecDerivations,
  ...objectDerivations,
  undoRelease,
  ...awsDerivations,
];

const listDerivations = (cause: string): Derivation[] => derivations.filter(({ causes }) => causes.includes(cause));

/** Lists the ids of the actions that can be proposed for a cause. */
export const listDerivableActions = (cause: string): string[] => [
  ...new Set(listDerivations(cause).flatMap(({ actions }) => actions)),
];

/** Lists the ids of the causes that an action can be proposed for. */
export function listCausesFixedBy(action: string): string[] {
  const matching = derivations.filter(({ actions }) => actions.includes(action));
  return [...new Set(matching.flatMap(({ causes }) => causes))].sort();
}

/** Derives the candidate fixes for a finding, best first. Complete candidates precede those that need inputs. */
export function deriveCandidates(context: DerivationContext): Candidate[] {
  const candidates = listDerivations(context.analysis.cause.id).flatMap((derivation) => derivation.derive(context));
  const keys = candidates.map(({ id, params, target }) => JSON.stringify([id, params, target]));
  return candidates
    .filter((_, index) => keys.indexOf(keys[index] ?? '') === index)
    .sort((a, b) => Number(a.inputs !== undefined) - Number(b.inputs !== undefined));
}
