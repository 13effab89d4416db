import { MendgateError } from '../../contracts/common/errors.ts';
import { loadControlRecords } from '../incidents/controls/list.ts';
import { createProposal } from '../incidents/proposals/create-proposal.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { loadFixEvidence } from '../incidents/reported-fixes/evidence.ts';
import { buildReportedPlan, listFindingsToEnd } from '../incidents/reported-fixes/plan.ts';
import { buildVerificationStart } from '../incidents/reported-fixes/start.ts';
import { combine } from '../incidents/transitions.ts';
import { commit, readReceipt } from '../platform/store/commit.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

const id = 'record-reported-fix';

/** Adds to a fix that a user has made what has changed, and measures its baseline. Verification follows. */
export const recordReportedFix = defineStep({
  id,
  name: 'Record reported fix',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, now } = input;
    const { store } = ports;
    const scope = { tenant, incident: input.incident, receipt: `${id}#${input.remediation}` };
    if ((await readReceipt(store, scope)) !== undefined) return { isRecorded: true };
    const initial = await loadRemediationContext(store, input);
    const { source } = initial.remediation.value;
    const [step] = initial.proposal.value.plan.steps;
    if (source.type !== 'report' || step === undefined)
      throw new MendgateError('Internal', 'this is not a fix that a user has made', 'This is a bug in Mendgate.');

    const claim = source.by === undefined ? undefined : { by: source.by, note: step.title };
    const incident = initial.incident.value;
    const records = await loadControlRecords(store, incident);
    const evidence = await loadFixEvidence(ports, records, listFindingsToEnd(records), now);
    const { plan, planHash } = createProposal(
      { incident, remediation: input.remediation, now },
      { plan: buildReportedPlan(records, claim, evidence), isSimulated: undefined },
    );
    const proposal = { ...initial.proposal.value, plan, planHash };
    const start = await buildVerificationStart(ports, { incident, proposal, evidence, by: source.by, step: id, now });
    return commit(store, scope, async () => {
      const context = await loadRemediationContext(store, input);
      const update = { status: 'verifying', reason: `${plan.basis}; verifying recovery` } as const;
      const writes = [
        updateItem(schemas.proposal, context.proposal, proposal),
        ...(await buildRemediationUpdate(store, context, now, update)),
      ];
      return { output: { isRecorded: true }, ...combine({ writes }, start) };
    });
  },
});
