import type { Cause } from '../cause.ts';
import { namespaceTerminating } from './namespace-terminating.ts';
import { stuckTerminating } from './stuck-terminating.ts';

/** Causes for shutdown and deletion. */
export const lifecycleCauses: readonly Cause[] = [stuckTerminating, namespaceTerminating];
