import type { Analyzer } from '../../model/types.ts';
import { apiServerSlow } from './api-server-slow.ts';
import { apiUnavailable } from './api-unavailable.ts';
import { componentErrorAnalyzers } from './component-errors.ts';
import { componentStoppedAnalyzers } from './component-stopped.ts';
import { etcdSlow } from './etcd-slow.ts';
import { leaseLost } from './lease-lost.ts';

/** Analyzers for the API server, aggregated APIs, etcd, the scheduler and the controller manager. */
export const controlPlaneAnalyzers: readonly Analyzer[] = [
  apiUnavailable,
  ...componentStoppedAnalyzers,
  ...componentErrorAnalyzers,
  etcdSlow,
  leaseLost,
  apiServerSlow,
];
