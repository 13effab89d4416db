import { buildChecklist } from '../setup/checklist.ts';
import { loadSetupFacts } from '../setup/facts.ts';
import { defineHandlers, ok } from './handler.ts';

/** Serves the setup checklist. */
export const setupHandlers = defineHandlers('setup', {
  'get-checklist': async (ports, { user }) => ok(buildChecklist(await loadSetupFacts(ports, user))),
});
