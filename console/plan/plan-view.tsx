import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Citation } from '../../src/contracts/knowledge/citation.ts';
import { type DryRunResult, needsManualCommit, type Plan } from '../../src/contracts/remediation/plan.ts';
import type { PolicyDecision } from '../../src/contracts/remediation/policy.ts';
import { isIrreversible } from '../../src/contracts/remediation/step.ts';
import { describeSources } from '../../src/contracts/remediation/value-source.ts';
import { Diff } from '../components/diff.tsx';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { BandLabel, RiskLabel } from '../components/labels.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { formatBlastRadius, formatPercent, formatTarget } from '../view-models/format.ts';
import { DryRunView } from './dry-run-view.tsx';
import { IrreversibleWarning, StepList } from './steps.tsx';
import { TargetWarning } from './target-warning.tsx';

interface PlanViewProps {
  plan: Plan;
  planHash: string;
  dryRun: DryRunResult | null;
  policy: PolicyDecision | null;
  citations: readonly Citation[] | undefined;
  createdAt?: string | undefined;
}

/** Shows a plan for review: cause, evidence, diff, dry-run result, rollback and policy decision. */
export function PlanView({ plan, planHash, dryRun, policy, citations = [], createdAt }: PlanViewProps): ReactNode {
  const sources = describeSources(plan.sources);
  return (
    <SpaceBetween size="l">
      {policy?.warning && <TargetWarning text={policy.warning} />}
      {plan.origin === 'external' && (
        <Alert type="warning" header="Submitted plan">
          A script or an AI agent chose this action and wrote the reason. Mendgate built the diff and set the risk.
        </Alert>
      )}
      {plan.origin === 'llm' && (
        <Alert type="warning" header="LLM-generated plan">
          A model chose this cause and action, and it may be wrong. Check the evidence and the change. The plan runs
          only if it is approved.
        </Alert>
      )}
      <KeyValuePairs
        columns={3}
        items={[
          { label: 'Target', value: formatTarget(plan.target) },
          { label: 'Risk and confidence', value: <RiskAndConfidence plan={plan} /> },
          { label: 'Impact', value: formatBlastRadius(plan.blastRadius) },
        ]}
      />
      <KeyValuePairs
        items={[
          ...(sources === undefined ? [] : [{ label: 'Values', value: <InlineText text={sources} /> }]),
          { label: 'Basis', value: <InlineText text={plan.basis} maxLength={1000} /> },
        ]}
      />
      <div>
        <Box variant="h4">Cause: {<InlineText text={plan.rootCause} />}</Box>
        <EvidenceLines evidence={plan.evidence} />
      </div>
      <div>
        <Box variant="h4" padding={{ bottom: 'xxs' }}>
          Proposed change
        </Box>
        <SpaceBetween size="xs">
          <InlineText text={plan.solution} maxLength={1000} />
          {plan.diff !== '' && <Diff diff={plan.diff} />}
          {needsManualCommit(plan) && (
            <div>
              <Box variant="awsui-key-label">Patch to commit</Box>
              <TextBlock text={plan.preview} label="Patch to commit" />
            </div>
          )}
          <StepList plan={plan} />
          {plan.runbook && plan.preview !== '' && <TextBlock text={plan.preview} label="Runbook commands" />}
          <IrreversibleWarning plan={plan} />
        </SpaceBetween>
      </div>
      {dryRun === null ? (
        <StatusIndicator type="pending">Dry run pending</StatusIndicator>
      ) : (
        <DryRunView
          isRunbook={plan.runbook !== undefined}
          dryRun={dryRun}
          rollback={plan.rollback}
          irreversible={plan.steps.some(isIrreversible)}
        />
      )}
      {policy !== null && (
        <div>
          <Box variant="h4">Policy</Box>
          <SpaceBetween size="xs" direction="horizontal" alignItems="center">
            <BandLabel band={policy.band} />
            <InlineText text={policy.reason} maxLength={600} />
          </SpaceBetween>
        </div>
      )}
      {citations.length > 0 && (
        <div>
          <Box variant="h4">Related knowledge</Box>
          <PassageList passages={citations} />
        </div>
      )}
      <ExpandableSection headerText="Additional details">
        <SpaceBetween size="s">
          <KeyValuePairs
            columns={1}
            items={[
              {
                label: 'Action',
                value: (
                  <span className="mg-code">
                    {plan.action.id} {JSON.stringify(plan.action.params)}
                  </span>
                ),
              },
              { label: 'Plan hash', value: <span className="mg-code">{planHash}</span> },
              ...(createdAt === undefined ? [] : [{ label: 'Created', value: <Time at={createdAt} /> }]),
            ]}
          />
          {!plan.runbook && plan.steps.every(({ type }) => type !== 'git.change') && (
            <div>
              <Box variant="awsui-key-label">Equivalent command (for reference only; Mendgate does not run it)</Box>
              <TextBlock text={plan.preview} label="Equivalent command" />
            </div>
          )}
        </SpaceBetween>
      </ExpandableSection>
    </SpaceBetween>
  );
}

const RiskAndConfidence = ({ plan }: { plan: Plan }): ReactNode => (
  <SpaceBetween size="xs" direction="horizontal" alignItems="center">
    <RiskLabel risk={plan.action.risk} />
    <span>{formatPercent(plan.confidence)} confidence</span>
  </SpaceBetween>
);
