import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { PlanContext } from '../../src/contracts/decision/section.ts';
import { isIrreversible } from '../../src/contracts/remediation/step.ts';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { DryRunView } from './dry-run-view.tsx';

interface PlanViewProps extends PlanContext {
  planHash: string;
  createdAt?: string | undefined;
}

/** Shows what the view of a decision leaves out: evidence, dry run, policy decision and hash. */
export function PlanDetails({ plan, planHash, dryRun, policy, citations = [], createdAt }: PlanViewProps): ReactNode {
  return (
    <SpaceBetween size="l">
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
              ...(policy
                ? [{ label: 'Policy', value: <InlineText text={`${policy.band}: ${policy.reason}`} maxLength={600} /> }]
                : []),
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
        </SpaceBetween>
      </ExpandableSection>
    </SpaceBetween>
  );
}
