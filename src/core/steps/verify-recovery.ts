import { toMendgateError } from '../../contracts/common/errors.ts';
import { truncateText } from '../../contracts/common/text.ts';
import type { Verification } from '../../contracts/remediation/remediation.ts';
import { redactText } from '../common/redaction.ts';
import { type Conclusion, concludeVerification, findFiringAlert } from '../execution/verification/conclude.ts';
import { createCheckContext, getVerifier } from '../execution/verification/registry.ts';
import type { CheckContext, RecoveryCheck } from '../execution/verification/verifier.ts';
import { getCheckInterval, updateVerification } from '../execution/verification/verify.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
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
    const proposal = (await loadRemediationContext(store, input)).proposal.value;
    const key = keys.verification(tenant, incident, proposal.id);
    const loadVerification = () => requireItem(store, schemas.verification, key, `verification of ${proposal.id}`);
    const settings = (await ports.settings.read(tenant, 'recovery')).value;
    const check = await runCheck(createCheckContext(ports, proposal, now), (await loadVerification()).value);
    const receipt = getStepIdempotencyKey('verify-recovery', input);
    return commit<Output>(store, { tenant, incident, receipt }, async () => {
      const stored = await loadVerification();
      const context = await loadRemediationContext(store, input);
      const alert = check.is === 'passed' ? await findFiringAlert(store, proposal) : { conditions: [] };
      const verification = updateVerification({
        previous: stored.value,
        check,
        firingAlert: alert.title,
        settings,
        now,
      });
      const { verdict, message, checks } = verification;
      const writes = [updateItem(schemas.verification, stored, verification)];
      // Only verdicts go to the audit log.
      if (verdict === 'verifying') {
        writes.push(...(await buildRemediationUpdate(store, context, now, { reason: message })));
        const { minIntervalSeconds = 0 } = getVerifier(proposal.plan.verification);
        const waitSeconds = Math.max(minIntervalSeconds, getCheckInterval(settings, verification, now));
        return { output: { verdict: 'continue', waitSeconds }, writes };
      }
      if (verdict !== 'recovered' && verdict !== 'unverifiable')
        writes.push(...(await buildSuspension(store, proposal)));
      const conclusion = concludeVerification(proposal.plan, verification);
      const updates =
        conclusion.next === 'confirm'
          ? await buildConfirmationWrites(store, context, now, conclusion.confirmation)
          : await buildRemediationUpdate(store, context, now, conclusion.update);
      return {
        output: { verdict: conclusion.next, waitSeconds: 1 },
        writes: [...writes, ...updates, ...alert.conditions],
        log: [
          buildSystemEntry('verify-recovery', now, 'verification_completed', proposal.id, { verdict, message, checks }),
        ],
      };
    });
  },
});

/** An error does not show that the fix failed, so it counts as an evidence gap. */
async function runCheck(context: CheckContext, { baseline, startedAt }: Verification): Promise<RecoveryCheck> {
  const spec = context.proposal.plan.verification;
  try {
    return await getVerifier(spec).check(spec, { ...context, baseline, startedAt });
  } catch (thrown) {
    return { is: 'unknown', message: truncateText(redactText(toMendgateError(thrown).message), 1000) };
  }
}
