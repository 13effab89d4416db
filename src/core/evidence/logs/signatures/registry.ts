import type { ErrorSignature } from '../signal.ts';
import { applicationSignatures, genericConfigurationSignatures } from './application.ts';
import { authSignatures } from './auth.ts';
import { dataStoreSignatures } from './data-stores.ts';
import { localizedSignatures } from './localized.ts';
import { genericConnectionSignatures, networkSignatures } from './network.ts';

/** Most specific first: error responses from a dependency, then connection failures, then local errors. */
export const orderedSignatures: readonly ErrorSignature[] = [
  ...authSignatures,
  ...dataStoreSignatures,
  ...networkSignatures,
  ...applicationSignatures,
  ...genericConnectionSignatures,
  ...genericConfigurationSignatures,
  ...localizedSignatures,
];
