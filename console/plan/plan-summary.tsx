import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { Fragment, type ReactNode } from 'react';
import {
  describePlan,
  getPlanRisk,
  type PlanContext,
  type PlanDescription,
} from '../../src/contracts/remediation/description.ts';
import type { Plan } from '../../src/contracts/remediation/plan.ts';
import { Diff } from '../components/diff.tsx';
import { RiskLabel } from '../components/labels.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';

/** Shows what an approver must know about a plan: where it runs, its warnings and what it changes. */
export function PlanSummary({ context, title }: { context: PlanContext; title?: ReactNode }): ReactNode {
  const description = describePlan(context);
  return (
    <SpaceBetween size="s">
      <PlanFacts plan={context.plan} description={description} title={title} />
      <PlanChanges description={description} diffLabel="Proposed change" />
    </SpaceBetween>
  );
}

interface PlanFactsProps {
  plan: Plan;
  description: PlanDescription;
  title: ReactNode;
}

/** Shows a plan's title, risk, confidence, notices and facts. Only what is unusual gets a colored box. */
export function PlanFacts({ plan, description: { facts, notices, confidence }, title }: PlanFactsProps): ReactNode {
  const routine = notices.filter(({ level }) => level === 'info');
  return (
    <SpaceBetween size="s">
      <div className="mg-plan-title">
        {title}
        <RiskLabel risk={getPlanRisk(plan)} />
        {confidence && <Box color="text-body-secondary">{confidence}</Box>}
      </div>
      {notices
        .filter(({ level }) => level !== 'info')
        .map(({ level, title: header, text }) => (
          <Alert key={header} type={level} header={header}>
            {/* A warning can quote a value that the approver must see exactly. */}
            {level === 'warning' ? (
              <InlineText text={text} maxLength={4000} />
            ) : (
              <Message text={text} maxLength={4000} />
            )}
          </Alert>
        ))}
      <dl className="mg-facts">
        {facts.map(({ label, text }) => (
          <Fragment key={label}>
            <dt>{label}</dt>
            <dd>
              <InlineText text={text} maxLength={2000} />
            </dd>
          </Fragment>
        ))}
      </dl>
      {routine.map(({ title: label, text }) => (
        <div key={label}>
          <strong>{label}.</strong> <Message text={text} maxLength={4000} />
        </div>
      ))}
    </SpaceBetween>
  );
}

/** Shows a plan's diff or commands, and its steps if they say more. */
export function PlanChanges({
  description,
  diffLabel,
}: {
  description: PlanDescription;
  diffLabel: string;
}): ReactNode {
  const { steps, changes } = description;
  const showsSteps = !changes.some(({ hasSteps }) => hasSteps) && steps.length > Math.min(1, changes.length);
  if (!showsSteps && changes.length === 0) return null;
  return (
    <div className="mg-changes">
      {showsSteps && <TextBlock text={steps.join('\n')} label="Steps" />}
      {changes.map(({ label, text, isDiff }) =>
        isDiff ? (
          <Diff key={label} diff={text} label={diffLabel} />
        ) : (
          <div key={label}>
            <Box variant="awsui-key-label">{label}</Box>
            <TextBlock text={text} label={label} />
          </div>
        ),
      )}
    </div>
  );
}
