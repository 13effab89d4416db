import Button from '@cloudscape-design/components/button';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { type ReactNode, useState } from 'react';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import { formatFix } from '../../src/contracts/learning/format.ts';
import { formatScope, type Strategy } from '../../src/contracts/learning/strategy.ts';
import { useRefreshReports, useReport } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { DataTable } from '../components/data-table.tsx';
import { FormDialog } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent } from '../components/section.tsx';
import { toDisplayLine } from '../view-models/text.ts';

const indicators = { suggested: 'info', granted: 'success', revoked: 'stopped' } as const;
const description = (
  <>
    Mendgate suggests it once a fix has proven reliable, and an owner decides. One bad outcome revokes it. See also the{' '}
    <RouterLink href="/settings/mode" variant="primary">
      operating mode
    </RouterLink>
    .
  </>
);

const isSuggested = ({ autonomy }: Strategy): boolean => autonomy?.status === 'suggested';

/** Lists suggested, granted and revoked auto-approvals. Owners can grant and revoke them. */
export function Autonomy({ dataset }: { dataset: Dataset }): ReactNode {
  const canDecide = isOwner(useCurrentUser());
  const [selected, select] = useState<Strategy>();
  const query = useReport('list-autonomy', { query: { dataset } });
  const renderAction = (strategy: Strategy) =>
    strategy.autonomy?.status !== 'revoked' && (
      <Button variant="inline-link" wrapText={false} onClick={() => select(strategy)}>
        {isSuggested(strategy) ? 'Grant' : 'Revoke'}
      </Button>
    );
  return (
    <>
      <QueryContent query={query} label="Autonomy">
        {({ items }) => (
          <DataTable<Strategy>
            title="Earned auto-approval"
            description={description}
            empty="No fix has earned auto-approval yet"
            items={items}
            columns={{
              Fix: ({ name }) => formatFix(name),
              Cause: ({ cause }) => cause,
              Scope: ({ scope }) => formatScope(scope),
              Status: renderStatus,
              Reason: ({ autonomy }) => autonomy?.reason,
              ...(canDecide && { Action: renderAction }),
            }}
          />
        )}
      </QueryContent>
      {selected && <DecisionDialog strategy={selected} onClose={() => select(undefined)} />}
    </>
  );
}

const renderStatus = ({ autonomy }: Strategy): ReactNode =>
  autonomy && (
    <StatusIndicator type={indicators[autonomy.status]} wrapText={false}>
      {autonomy.status}
      {autonomy.by && ` by ${autonomy.by}`}
    </StatusIndicator>
  );

function DecisionDialog({ strategy, onClose }: { strategy: Strategy; onClose(): void }): ReactNode {
  const refresh = useRefreshReports();
  const granted = isSuggested(strategy);
  const submit = () => api.call('set-autonomy', { params: { strategy: strategy.id }, body: { granted } }).then(refresh);
  return (
    <FormDialog
      title={granted ? 'Grant auto-approval' : 'Revoke auto-approval'}
      fields={[]}
      submit={submit}
      onClose={onClose}
    >
      <p>
        {toDisplayLine(`${strategy.name} for ${strategy.cause} on ${formatScope(strategy.scope)}`, 1000)}{' '}
        {granted
          ? 'will run without approval. Guardrails and the kill switch still apply.'
          : 'will lose its auto-approval.'}
      </p>
    </FormDialog>
  );
}
