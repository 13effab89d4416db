// Restarts that load more than the plan changes.
import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import { isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { type SafetyRule, warn } from '../rule.ts';

/** A change can be recorded some minutes after it was made. */
const marginSeconds = 600;

/**
 * Warns if the revert of a ConfigMap restarts a healthy workload that never loaded the change. Variables are read only at
 * start, so its pods may also lack other edits, which the live objects do not show.
 */
export const pendingEdits: SafetyRule = {
  id: 'pending-edits',
  check: ({ workloads, revertedChangeAt }) =>
    workloads.flatMap(({ name, before, after, pods, containers }) => {
      if (revertedChangeAt === undefined || pods.length === 0 || !pods.every(isReady)) return [];
      if (!isJsonEqual(before.spec.template.spec, after.spec.template.spec)) return [];
      const predatesChange = pods
        .flatMap(listContainers)
        .filter(({ init }) => !init)
        .every(({ status }) => {
          const startedAt = parseInstant(status.state?.running?.startedAt);
          return startedAt !== undefined && secondsBetween(startedAt, revertedChangeAt) > marginSeconds;
        });
      const uses = containers.flatMap(({ settings, changedSettings }) =>
        settings.map(({ name, source }) => ({ source, isChanged: changedSettings.some((item) => item.name === name) })),
      );
      // A mounted file changes in running pods, so they may have loaded it.
      const hasChangedFile = uses.some(({ source, isChanged }) => source === 'ConfigMap file' && isChanged);
      const hasOthers = uses.some(({ source, isChanged }) => source === 'ConfigMap variable' && !isChanged);
      return predatesChange && hasOthers && !hasChangedFile
        ? warn(
            `${name} is ready and never loaded this change, and its restart also loads any other edit of its ConfigMaps`,
          )
        : [];
    }),
};
