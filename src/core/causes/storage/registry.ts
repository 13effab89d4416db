import type { Analyzer } from '../../model/types.ts';
import { volumeBindingAnalyzers } from './binding.ts';
import { expansionIncomplete } from './expansion.ts';
import { volumeUsageAnalyzers } from './filling-up.ts';
import { mountFailureAnalyzers } from './mount-failures.ts';
import { provisioningAnalyzers } from './provisioning.ts';
import { pvcInUse, pvcMissing, pvcUnbound } from './pvc-unavailable.ts';

/** Analyzers for volume provisioning, binding, mounting and capacity. */
export const storageAnalyzers: readonly Analyzer[] = [
  ...provisioningAnalyzers,
  ...volumeBindingAnalyzers,
  pvcMissing,
  pvcInUse,
  pvcUnbound,
  ...mountFailureAnalyzers,
  expansionIncomplete,
  ...volumeUsageAnalyzers,
];
