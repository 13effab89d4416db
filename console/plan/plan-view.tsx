import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import { listDetails } from '../../src/contracts/decision/details.ts';
import type { PlanContext } from '../../src/contracts/decision/section.ts';
import { describeSteps } from '../../src/contracts/decision/steps.ts';
import { isIrreversible } from '../../src/contracts/remediation/step.ts';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { DryRunView } from './dry-run-view.tsx';

interface PlanViewProps extends PlanContext {
  planHash: string;
  createdAt?: string | undefined;
}

/** Shows what the view of a decision leaves out: risk, confidence, policy decision, evidence, dry run and hash. */
export function PlanDetails(context: PlanViewProps): ReactNode {
  const { plan, planHash, dryRun, policy, citations = [], createdAt, report } = context;
  const references = (context.steps ?? describeSteps(context)).flatMap(
    (step) => (step.isReference && step.command) || [],
  );
  return (
    <SpaceBetween size="l">
      <KeyValuePairs
        columns={4}
        minColumnWidth={140}
        // The dry run has its own view below.
        items={listDetails({ plan, policy }).map(({ label, lines }) => ({
          label,
          value: <InlineText text={lines.join(' ')} maxLength={600} />,
        }))}
      />
      {report?.output !== undefined && (
        <div>
          <Box variant="h4">Pasted output</Box>
          <TextBlock text={report.output} label="Pasted output" />
        </div>
      )}
      <div>
        <Box variant="h4">Evidence</Box>
        <EvidenceLines evidence={plan.evidence} />
      </div>
      {!dryRun ? (
        <StatusIndicator type="pending">Dry run pending</StatusIndicator>
      ) : (
        <DryRunView dryRun={dryRun} rollback={plan.rollback} irreversible={plan.steps.some(isIrreversible)} />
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
              { label: 'Basis', value: <Message text={plan.basis} maxLength={1000} /> },
              ...(policy ? [{ label: 'Policy band', value: <InlineText text={policy.band} /> }] : []),
              {
                label: 'Action',
                value: (
                  <span className="mg-code">
                    {plan.action.id} {Object.keys(plan.action.params).length > 0 && JSON.stringify(plan.action.params)}
                  </span>
                ),
              },
              { label: 'Plan hash', value: <span className="mg-code">{planHash}</span> },
              ...(createdAt === undefined ? [] : [{ label: 'Created', value: <Time at={createdAt} /> }]),
            ]}
          />
          {references.length > 0 && (
            <div>
              <Box variant="awsui-key-label">Equivalent command (for reference only; Mendgate does not run it)</Box>
              <TextBlock text={references.join('\n')} label="Equivalent command" />
            </div>
          )}
        </SpaceBetween>
      </ExpandableSection>
    </SpaceBetween>
  );
}
