import { truncateText } from '../../contracts/common/text.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import { getFailureMode, hasFixFailed } from '../../contracts/remediation/verification.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { buildNextInvestigation, combine, fromStep } from '../incidents/transitions.ts';
import { buildLearning } from '../learning/memory.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

const id = 'learn-late-failure';

/**
 * Counts a fix that ended as `unverified` and has failed since, and investigates again so that another is proposed. A
 * late recovery is not counted, because something else may have caused it.
 */
export const learnLateFailure = defineStep({
  id,
  name: 'Learn late failure',
  input: RemediationInput,
  async run({ store, settings }, input) {
    const { tenant, incident, now } = input;
    const learning = (await settings.read(tenant, 'learning')).value;
    return commit(store, { tenant, incident }, async () => {
      const context = await loadRemediationContext(store, input);
      const proposal = context.proposal.value.id;
      const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, incident, proposal)))?.value;
      const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident, proposal));
      if (episode?.outcome !== 'unknown' || !verification || !hasFixFailed(verification.value)) return { output: null };
      const { message } = verification.value;
      const failureMode = getFailureMode(verification.value);
      const observation = { ...episode.observation, message: truncateText(message, 1000), failureMode, anomalies: [] };
      // The reflection was about an unknown result.
      const failed: Episode = { ...episode, outcome: 'failure', observation, reflection: undefined };
      const counted = await buildLearning(store, failed, learning, id);
      const { status, remediations } = context.incident.value;
      if (status !== 'escalated' || !remediations.includes(input.remediation)) return { output: null, ...counted };
      const restart = { reason: `"${episode.fix.title}" did not last` };
      return {
        output: null,
        ...combine(counted, await buildNextInvestigation(store, context.incident, restart, fromStep(id, now))),
      };
    });
  },
});
