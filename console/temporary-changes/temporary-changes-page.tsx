import type { ReactNode } from 'react';
import { useTemporaryChanges } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { ChangeTable } from './change-table.tsx';

/** Lists the temporary changes that are open, and the latest that have ended. */
export function TemporaryChangesPage(): ReactNode {
  const pollIntervalMs = usePollIntervalMs();
  return (
    <div className="mg-stack">
      <ChangeTable
        title="Temporary changes"
        variant="h1"
        description="Stopgaps, and fixes that their source does not have. Each is listed until a deployment has it, or you undo or accept it."
        query={useTemporaryChanges('open', pollIntervalMs)}
      />
      <ChangeTable title="Recently ended" query={useTemporaryChanges('ended', pollIntervalMs)} />
    </div>
  );
}
