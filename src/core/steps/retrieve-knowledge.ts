import { toMendgateError } from '../../contracts/common/errors.ts';
import { emptyReasoning, type Reasoning } from '../../contracts/llm/reasoning.ts';
import { listCauses, listCitations } from '../incidents/proposals/citations.ts';
import { buildRetrievalLog, retrieveForIncident } from '../incidents/proposals/retrieval.ts';
import { hasExecutableFix } from '../incidents/relevant-findings.ts';
import { buildFailureNote, isSearchFailure, StepInput } from '../incidents/workflow-state.ts';
import { getDataset } from '../learning/fixes.ts';
import { listSolutions } from '../learning/graph.ts';
import { recallUserFixes } from '../learning/user-fixes.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Stores the passages and past fixes that relate to the alert and its cause. If the search fails and the rules have a
 * fix, it stores a note instead, and `complete-knowledge` searches after the plan. Without such a fix it throws, so that
 * the workflow retries while the index starts.
 */
export const retrieveKnowledge = defineStep({
  id: 'retrieve-knowledge',
  name: 'Retrieve knowledge',
  input: StepInput,
  async run(ports, input) {
    const { tenant, incident } = input;
    const { store } = ports;
    const { value } = await requireItem(
      store,
      schemas.incident,
      keys.incident(tenant, incident),
      `incident ${incident}`,
    );
    const retrieved = await retrieveForIncident(ports, value).catch((thrown) => {
      if (!hasExecutableFix(value)) throw thrown;
      return { ...emptyReasoning, notes: [buildFailureNote('knowledge', toMendgateError(thrown).message)] };
    });
    const dataset = getDataset(value);
    const solutions = await Promise.all(
      listCauses(value).map(({ id }) => listSolutions(store, { tenant, dataset, cause: id, project: value.project })),
    );
    const userFixes = (await recallUserFixes(store, value)).map(({ fix }) => fix);
    const reasoning: Reasoning = {
      ...retrieved,
      solutions: solutions.flat(),
      ...(userFixes.length > 0 && { userFixes }),
    };
    const output = {
      passages: listCitations(reasoning).length,
      ...(reasoning.notes.some(isSearchFailure) && { isIncomplete: true }),
    };
    const key = keys.reasoning(tenant, incident);
    return commit(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('retrieve-knowledge', input) },
      async () => ({
        output,
        writes: [upsertItem(schemas.reasoning, key, await loadItem(store, schemas.reasoning, key), reasoning)],
        log: buildRetrievalLog('retrieve-knowledge', input, reasoning),
      }),
    );
  },
});
