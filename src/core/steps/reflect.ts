import { hasWorked } from '../../contracts/learning/episode.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { loadEpisodes } from '../learning/memory.ts';
import { reflectWithLlm } from '../learning/reflect.ts';
import { isFromObject } from '../llm/without-logs.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/**
 * Asks the LLM, if there is one, why a fix failed or, if a team wants that, why it worked. It can write only the LLM
 * partition, so Learn applies the result.
 */
export const reflect = defineStep({
  id: 'reflect',
  name: 'Reflect',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident } = input;
    const { store } = ports;
    if (ports.llm.models === undefined) return null;
    const { id, plan, alternatives = [] } = (await loadRemediationContext(store, input)).proposal.value;
    const attempts = (await loadEpisodes(store, tenant, incident)).filter(
      ({ remediation }) => remediation === input.remediation,
    );
    const episode = attempts.find((attempt) => attempt.id === id);
    const key = keys.llmReflection(tenant, incident, id);
    const settings = (await ports.settings.read(tenant, 'learning')).value.reflection;
    const isWanted = episode && (episode.outcome === 'failure' || (settings.afterSuccess && hasWorked(episode)));
    if (!isWanted || (await store.get(key))) return null;
    const sendLogs = await maySendLogs(ports.settings, tenant);
    const evidence = [
      `Diagnosis: ${plan.rootCause}`,
      `Outcome: the latest fix ${hasWorked(episode) ? 'worked' : 'failed'}`,
      ...plan.evidence.filter((line) => sendLogs || isFromObject(line)).map(({ message }) => message),
      ...attempts.map(
        ({ strategy, fix, observation }) =>
          `Tried ${strategy} (${fix.title}): ${sendLogs ? observation.message : (observation.failureMode ?? 'no failure')}`,
      ),
      ...alternatives.map(({ action, title }) => `Available: ${action.id} (${title})`),
    ];
    const strategies = [episode.strategy, ...alternatives.map(({ action }) => action.id)];
    const reflection = await reflectWithLlm(ports, episode, { evidence, strategies }, settings);
    // Ignore a conflict: a concurrent attempt has stored its result.
    await store.write([createItem(schemas.llmReflection, key, reflection)]);
    return null;
  },
});
