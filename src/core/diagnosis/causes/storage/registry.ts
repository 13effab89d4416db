import type { Cause } from '../cause.ts';
import { volumeBindingCauses } from './binding.ts';
import { expansionIncomplete } from './expansion.ts';
import { volumeUsageCauses } from './filling-up.ts';
import { mountFailureCauses } from './mount-failures.ts';
import { provisioningCauses } from './provisioning.ts';
import { pvcInUse, pvcMissing, pvcUnbound } from './pvc-unavailable.ts';

/** Causes for volume provisioning, binding, mounting and capacity. */
export const storageCauses: readonly Cause[] = [
  ...provisioningCauses,
  ...volumeBindingCauses,
  pvcMissing,
  pvcInUse,
  pvcUnbound,
  ...mountFailureCauses,
  expansionIncomplete,
  ...volumeUsageCauses,
];
