// Joins the worlds to the code under test, as the step `verify-recovery` calls it.

import { Verification } from '../../../src/contracts/remediation/verification.ts';
import { concludeVerification } from '../../../src/core/execution/verification/conclude.ts';
import { createCheckContext } from '../../../src/core/execution/verification/context.ts';
import { checkRecovery, startVerification } from '../../../src/core/execution/verification/measure.ts';
import { sendRequestsBetweenChecks } from '../../../src/core/execution/verification/readers/own-requests.ts';
import { getTimeUntilCheck, getWaitSeconds } from '../../../src/core/execution/verification/schedule.ts';
import { sendDueRequests } from '../../../src/core/probes/own-requests/send.ts';
import type { Answer, Responder } from './run.ts';

/** Verifies a fix as Mendgate does. Only the stored record is carried from one check to the next. */
export const mendgate: Responder = async (ports, incident, proposal) => {
  const { clock } = ports;
  const settings = (await ports.settings.read(proposal.tenant, 'recovery')).value;
  let record = await startVerification(createCheckContext(ports, proposal, clock.now()), incident, settings);
  let action: Answer['action'] = 'wait';

  /** Acts on the latest verdict, and returns whether measuring goes on. The watch after a recovery is left out. */
  function conclude(): boolean {
    const { next, phase, recheckUntil, update } = concludeVerification(proposal, record);
    if (record.phase === 'verifying' && update) {
      const asksHuman = next === 'confirm' || record.verdict === 'unverified';
      if (next === 'roll_back') action = 'roll_back';
      else action = asksHuman ? 'ask' : 'keep';
    }
    record = { ...record, phase, recheckUntil };
    return phase === 'verifying' || recheckUntil !== undefined;
  }

  return async () => {
    const now = clock.now();
    const hasAlertEnded = action === 'wait' && record.reason === 'alert' && incident.resolvedAlerts === incident.alerts;
    if (getTimeUntilCheck(record, now) === 0 || hasAlertEnded) {
      const context = createCheckContext(ports, proposal, now, record.startedAt);
      record = Verification.parse(await checkRecovery(context, incident, record, settings));
    } else await sendRequestsBetweenChecks(ports, proposal, record);
    const goesOn = conclude();
    const { verdict, message } = record;
    return { verdict, action, message, record, waitSeconds: goesOn ? getWaitSeconds(record, now) : undefined };
  };
};

mendgate.whileWaiting = async (ports, { tenant, plan }) =>
  plan.address && sendDueRequests(ports, tenant, plan.address, ports.clock.now());
