import type { ReactNode } from 'react';
import { formatFix } from '../../src/contracts/learning/format.ts';
import { formatScope, type Strategy } from '../../src/contracts/learning/strategy.ts';
import { useReport } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { confirm } from '../components/form-dialog.tsx';
import { type Dialogs, ResourceTable } from '../components/resource-table.tsx';

const describe = ({ name, cause, scope }: Strategy) => `${name} for ${cause} on ${formatScope(scope)}`;

function listDialogs(strategy: Strategy): Dialogs {
  const status = strategy.autonomy?.status;
  const granted = status === 'suggested';
  const submit = () => api.call('set-autonomy', { params: { strategy: strategy.id }, body: { granted } });
  if (granted) return { Grant: confirm('Grant autonomy', `${describe(strategy)} will run without approval.`, submit) };
  return { Revoke: status === 'granted' && confirm('Revoke autonomy', `${describe(strategy)} will lose it.`, submit) };
}

/** Lists suggested, granted and revoked autonomy. Owners can grant and revoke it. */
export function EarnedAutonomy(): ReactNode {
  const canDecide = isOwner(useCurrentUser());
  const { data, error, refetch } = useReport('list-autonomy', { query: {} });
  return (
    <ResourceTable
      title="Earned autonomy"
      isOptional
      description="Mendgate suggests it once a fix has proven reliable, and an owner decides. One bad outcome revokes it."
      empty="No fix has earned autonomy yet"
      query={{ data: data?.items, error, refetch }}
      getName={describe}
      columns={{
        Fix: ({ name }) => formatFix(name),
        Cause: ({ cause }) => cause,
        Scope: ({ scope, dataset }) => `${formatScope(scope)}${dataset === 'demo' ? ' (demo)' : ''}`,
        Status: ({ autonomy }) => `${autonomy?.status}${autonomy?.by ? ` by ${autonomy.by}` : ''}`,
        Reason: ({ autonomy }) => autonomy?.reason,
      }}
      edit={(strategy) => (canDecide ? listDialogs(strategy) : {})}
    />
  );
}
