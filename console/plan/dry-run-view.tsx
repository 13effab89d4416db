import Box from '@cloudscape-design/components/box';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { DryRunResult } from '../../src/contracts/remediation/plan.ts';
import { describeDryRun } from '../../src/views/remediation/dry-run.ts';
import { Time } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';

/** Shows the dry-run results for a change and its rollback, with their limitations. */
export function DryRunView({
  dryRun,
  rollback,
  irreversible,
}: {
  irreversible: boolean;
  dryRun: DryRunResult;
  rollback: string | undefined;
}): ReactNode {
  const { summary, isServerSide } = describeDryRun({ ...dryRun, ok: dryRun.forward.ok });
  const passed = isServerSide ? 'success' : 'info';
  const assurance = isServerSide ? 'Rollback verified' : 'Not tested';
  return (
    <ColumnLayout columns={2} minColumnWidth={260}>
      <div>
        <Box variant="h4">Dry run</Box>
        <StatusIndicator type={dryRun.forward.ok ? passed : 'error'}>{summary}</StatusIndicator>
        <Box color="text-body-secondary">
          <Message text={dryRun.forward.message} maxLength={1000} />
        </Box>
        <Box variant="small">
          <Time at={dryRun.at} />
        </Box>
      </div>
      <div>
        <Box variant="h4">Rollback</Box>
        {(irreversible || rollback === undefined) && dryRun.rollback.ok ? (
          <StatusIndicator type="info">
            {irreversible ? 'No complete rollback' : 'Nothing to roll back'}
          </StatusIndicator>
        ) : (
          <StatusIndicator type={dryRun.rollback.ok ? passed : 'error'}>
            {dryRun.rollback.ok ? assurance : 'No verified rollback'}
          </StatusIndicator>
        )}
        <Box color="text-body-secondary">
          <Message text={dryRun.rollback.message} maxLength={1000} />
        </Box>
        {rollback !== undefined && (
          <Box color="text-body-secondary">
            <InlineText text={rollback} maxLength={1000} />
          </Box>
        )}
      </div>
      {dryRun.missingGrants && (
        <div>
          <Box variant="h4">Permissions</Box>
          <Box color="text-body-secondary">
            <Message text={dryRun.missingGrants} maxLength={1000} />
          </Box>
        </div>
      )}
      {dryRun.limitations.length > 0 && (
        <div>
          <Box variant="h4">Not covered by the dry run</Box>
          <ul>
            {dryRun.limitations.map((limitation) => (
              <li key={limitation}>
                <InlineText text={limitation} maxLength={600} />
              </li>
            ))}
          </ul>
        </div>
      )}
    </ColumnLayout>
  );
}
