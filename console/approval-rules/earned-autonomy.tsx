import type { ReactNode } from 'react';
import type { NamedStrategy } from '../../src/contracts/api/analytics.ts';
import { formatScope } from '../../src/views/learning/strategy.ts';
import { useReport } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { confirm } from '../components/form-dialog.tsx';
import { type Dialogs, ResourceTable } from '../components/resource-table.tsx';

const describe = ({ title, causeTitle, scope }: NamedStrategy) =>
  `"${title}" for "${causeTitle}" on ${formatScope(scope)}`;

function listDialogs(strategy: NamedStrategy): Dialogs {
  const status = strategy.autonomy?.status;
  const granted = status === 'suggested';
  const submit = () => api.call('set-autonomy', { params: { strategy: strategy.id }, body: { granted } });
  if (granted) return { Grant: confirm('Grant autonomy', `${describe(strategy)} will run without approval.`, submit) };
  return {
    Revoke:
      status === 'granted' &&
      confirm('Revoke autonomy', `${describe(strategy)} will be approved like any other fix again.`, submit),
  };
}

/** Lists suggested, granted and revoked autonomy. Owners can grant and revoke it. It is not shown until a fix has earned it. */
export function EarnedAutonomy(): ReactNode {
  const canDecide = isOwner(useCurrentUser());
  const { data, error, refetch } = useReport('list-autonomy', { query: {} });
  if (!error && !data?.items.length) return null;
  return (
    <ResourceTable
      title="Earned autonomy"
      description="Mendgate suggests it once a fix has proven reliable, and an owner decides. One bad outcome revokes it."
      empty="No fix has earned autonomy yet"
      query={{ data: data?.items, error, refetch }}
      getName={describe}
      columns={{
        Fix: ({ title }) => title,
        Cause: ({ causeTitle }) => causeTitle,
        Scope: ({ scope, dataset }) => `${formatScope(scope)}${dataset === 'demo' ? ' (demo)' : ''}`,
        Status: ({ autonomy }) => `${autonomy?.status}${autonomy?.by ? ` by ${autonomy.by}` : ''}`,
        Reason: ({ autonomy }) => autonomy?.reason,
      }}
      edit={(strategy) => (canDecide ? listDialogs(strategy) : {})}
    />
  );
}
