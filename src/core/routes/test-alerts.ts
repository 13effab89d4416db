import { loadTestAlertProgress } from '../setup/test-alert.ts';
import { defineHandlers, ok } from './handler.ts';

/** Serves the progress of a test alert. */
export const testAlertHandlers = defineHandlers('test-alerts', {
  'get-test-alert': async (ports, { user, params }) =>
    ok(await loadTestAlertProgress(ports, user.tenant, params.delivery)),
});
