import type { ReactNode } from 'react';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import { RouterLink } from '../components/router-link.tsx';

/** Links to an incident. Sample episodes have none. */
export const IncidentLink = ({
  dataset,
  id,
  children,
}: {
  dataset: Dataset;
  id: string;
  children: ReactNode;
}): ReactNode =>
  dataset === 'sample' ? children : <RouterLink href={`/incidents/${encodeURIComponent(id)}`}>{children}</RouterLink>;
