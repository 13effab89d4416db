import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import { isIrreversible } from '../../src/contracts/remediation/step.ts';
import { listDetails } from '../../src/views/decision/details.ts';
import { type Entry, type PlanContext, toEntries } from '../../src/views/decision/section.ts';
import { describeSteps, isAsking } from '../../src/views/decision/steps.ts';
import { Diff } from '../components/diff.tsx';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { formatTimestamp } from '../view-models/format.ts';
import { Entries } from './decision-view.tsx';
import { DryRunView } from './dry-run-view.tsx';

interface PlanViewProps extends PlanContext {
  planHash: string;
  createdAt?: string | undefined;
}

/** Shows what the view of a decision leaves out: its facts, whole diff, evidence, dry run, expiry and hash. */
export function PlanDetails(context: PlanViewProps): ReactNode {
  const { plan, dryRun, citations = [], report } = context;
  const references = (context.steps ?? describeSteps(context)).flatMap(
    (step) => (step.isReference && step.command) || [],
  );
  return (
    <SpaceBetween size="l">
      <div className="mg-fact-list">
        {/* The dry run has its own view below. */}
        <Entries entries={listDetails({ ...context, dryRun: undefined })} />
      </div>
      {plan.diff !== '' && (
        <div className="mg-changes">
          <Box variant="h4">Whole diff</Box>
          <Diff diff={plan.diff} label="Whole diff" />
        </div>
      )}
      {listPastedOutput(report, plan).map(({ label, text }) => (
        <div key={label}>
          <Box variant="h4">{label}</Box>
          <TextBlock text={text} label={label} />
        </div>
      ))}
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
      {references.length > 0 && (
        <div>
          <Box variant="h4">Equivalent command (for reference only; Mendgate does not run it)</Box>
          <TextBlock text={references.join('\n')} label="Equivalent command" />
        </div>
      )}
      <div className="mg-fact-list">
        <Entries entries={listRecords(context)} />
      </div>
    </SpaceBetween>
  );
}

/** Lists what identifies a plan and its request. */
function listRecords(context: PlanViewProps): Entry[] {
  const { plan, planHash, policy, project, code, kind, openedAt, createdAt = openedAt, expiresAt } = context;
  const { id, params } = plan.action;
  const expiry = isAsking(context) && expiresAt && formatTimestamp(expiresAt, { hasSeconds: false });
  return [
    ...toEntries('Basis', plan.basis, { isBackground: true }),
    ...toEntries('Policy band', policy?.band),
    ...toEntries('Action', Object.keys(params).length > 0 ? `${id} ${JSON.stringify(params)}` : id),
    ...toEntries('Project', project),
    ...toEntries('Request code', code),
    ...toEntries('Created', createdAt && formatTimestamp(createdAt)),
    ...toEntries('Expires', expiry && `${expiry}.${kind === 'plan_approval' ? ' Expired plans do not run.' : ''}`),
    ...toEntries('Plan hash', planHash),
  ];
}

function listPastedOutput(report: PlanContext['report'], { steps }: PlanContext['plan']) {
  const label = 'Pasted output';
  const own = (report?.steps ?? []).flatMap(({ number, output: text }) =>
    text === undefined ? [] : { label: steps.length > 1 ? `${label} of step ${number}` : label, text },
  );
  return own.length > 0 || report?.output === undefined ? own : [{ label, text: report.output }];
}
