import { isRestartPlan } from '../../contracts/remediation/step.ts';
import { listRemainingChanges } from '../execution/run-steps.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { buildLearning, loadStrategies } from '../learning/memory.ts';
import { mergeReflections, reflectByRules } from '../learning/reflect.ts';
import { reviseEpisodes } from '../learning/revisions.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Adds the reflection to the episode and counts it, or corrects it after a late verdict. Another attempt
 * follows a rejection, a failure that was rolled back, or a restart that did not help.
 */
export const learn = defineStep({
  id: 'learn',
  name: 'Learn',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const settings = (await ports.settings.read(tenant, 'learning')).value;
    const { maxAttempts } = (await ports.settings.read(tenant, 'workflow')).value;
    const { remediation, proposal } = await loadRemediationContext(store, input);
    const { proposal: id, status, outcome, attempt } = remediation.value;
    if (status === 'ended') await reviseEpisodes(ports, input);
    const hasRemainingChanges = (await listRemainingChanges(store, proposal.value)).length > 0;
    const receipt = `${getStepIdempotencyKey('learn', input)}#${id}`;
    return commit<{ branch: 'retry' | 'done' }>(store, { tenant, incident, receipt }, async () => {
      const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, incident, id)))?.value;
      if (episode === undefined) return { output: { branch: 'done' } };
      const hasFailedStep = episode.observation.failureMode === 'step_failed';
      // A plan that stopped halfway and left something behind needs a human.
      const wasRolledBack = outcome === 'rolled_back' && !(hasFailedStep && hasRemainingChanges);
      const hasRestarted = outcome === 'failed' && !hasFailedStep && isRestartPlan(proposal.value.plan);
      const isSpent = episode.outcome === 'failure' && (wasRolledBack || hasRestarted);
      const canRetry = (isSpent || outcome === 'rejected') && attempt < maxAttempts && status !== 'ended';
      const output = { branch: canRetry ? 'retry' : 'done' } as const;
      if (episode.learned) return { output };
      const fromRules = reflectByRules(episode, await loadStrategies(store, episode), settings.reflection);
      // An LLM function wrote this item. If it is invalid, the outcome must still count.
      const fromLlm = await loadItem(store, schemas.llmReflection, keys.llmReflection(tenant, incident, id)).catch(
        () => undefined,
      );
      const reflection = mergeReflections(fromRules, fromLlm?.value);
      const { writes, log } = await buildLearning(store, { ...episode, reflection }, settings, 'learn');
      const detail = { strategy: episode.strategy, message: fromRules.insights[0] ?? '', next: output.branch };
      return { output, writes, log: [buildSystemEntry('learn', now, 'outcome_learned', id, detail), ...log] };
    });
  },
});
