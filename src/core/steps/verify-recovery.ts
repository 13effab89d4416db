import { addSeconds } from '../../contracts/common/time.ts';
import { type Conclusion, concludeVerification } from '../execution/verification/conclude.ts';
import { scheduleRecheck } from '../execution/verification/recheck.ts';
import { createCheckContext, getVerifier } from '../execution/verification/registry.ts';
import { isAlertStillFiring, observeRecovery } from '../execution/verification/run-check.ts';
import { getMinInterval, getTimeUntilCheck, scheduleCheck } from '../execution/verification/schedule.ts';
import { updateVerification } from '../execution/verification/verify.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

type Output = { verdict: 'continue' | Conclusion['next']; waitSeconds: number };

/** Runs one recovery check. The workflow repeats it until there is a verdict. */
export const verifyRecovery = defineStep({
  id: 'verify-recovery',
  name: 'Verify recovery',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposal = initial.proposal.value;
    const key = keys.verification(tenant, incident, proposal.id);
    const loadVerification = () => requireItem(store, schemas.verification, key, `verification of ${proposal.id}`);
    const settings = (await ports.settings.read(tenant, 'recovery')).value;
    const previous = (await loadVerification()).value;
    const { minIntervalSeconds = 0 } = getVerifier(proposal.plan.verification);
    const minSeconds = Math.max(minIntervalSeconds, getMinInterval(settings, previous, now));
    // Between two checks of the target, the workflow wakes only to see whether the alerts have resolved.
    const dueInSeconds = getTimeUntilCheck(previous, now);
    if (dueInSeconds > 0 && (await isAlertStillFiring(store, proposal)))
      return { verdict: 'continue', waitSeconds: Math.min(minSeconds, dueInSeconds) } satisfies Output;
    const checkContext = createCheckContext(ports, proposal, now, previous.startedAt);
    const observation = await observeRecovery(checkContext, initial.incident.value, previous, settings);
    const receipt = getStepIdempotencyKey('verify-recovery', input);
    return commit<Output>(store, { tenant, incident, receipt }, async () => {
      const stored = await loadVerification();
      const context = await loadRemediationContext(store, input);
      const verification = updateVerification({ ...observation, previous: stored.value });
      const { verdict, message, checks } = verification;
      // Only verdicts go to the audit log.
      if (verdict === 'verifying') {
        const next = scheduleCheck(verification, observation);
        const seconds = Math.max(minSeconds, next.seconds);
        const writes = [
          updateItem(schemas.verification, stored, { ...verification, nextCheckAt: addSeconds(now, seconds) }),
          ...(await buildRemediationUpdate(store, context, now, { reason: message })),
        ];
        return { output: { verdict: 'continue', waitSeconds: next.awaitsAlert ? minSeconds : seconds }, writes };
      }
      const conclusion = concludeVerification(proposal.plan, verification);
      const mayRecover = conclusion.next === 'close' && conclusion.mayRecover;
      const writes = [
        updateItem(schemas.verification, stored, mayRecover ? scheduleRecheck(verification, now) : verification),
      ];
      if (verdict !== 'recovered' && verdict !== 'unverifiable')
        writes.push(...(await buildSuspension(store, proposal)));
      // An alert also resolves when its pod is replaced, which must not close an incident that goes on.
      const hasOutlastedAlerts =
        conclusion.next === 'close' &&
        conclusion.update.outcome === 'kept' &&
        context.incident.value.alerts > 0 &&
        !(await isAlertStillFiring(store, proposal));
      const updates =
        conclusion.next === 'confirm'
          ? await buildConfirmationWrites(store, context, now, conclusion.confirmation)
          : await buildRemediationUpdate(
              store,
              context,
              now,
              conclusion.update,
              hasOutlastedAlerts ? { recurredAt: now } : undefined,
            );
      return {
        output: { verdict: conclusion.next, waitSeconds: 1 },
        writes: [...writes, ...updates],
        log: [
          buildSystemEntry('verify-recovery', now, 'verification_completed', proposal.id, { verdict, message, checks }),
        ],
      };
    });
  },
});
