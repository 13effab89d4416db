import type { Cause } from '../cause.ts';
import { applicationErrorCauses } from './application-errors.ts';
import { failingOnSomeNodes } from './failing-on-some-nodes.ts';
import { healthCheckFailing } from './health-check-failing.ts';
import { imageNotFound } from './image-not-found.ts';
import { imagePullCauses } from './image-pull-failed.ts';
import { imageWrongPlatform } from './image-wrong-platform.ts';
import { initContainerStuck } from './init-container-stuck.ts';
import { postStartHookFailed, preStopHookFailed } from './lifecycle-hooks.ts';
import { listenAddressMismatch } from './listen-address-mismatch.ts';
import { localStorageExceeded } from './local-storage-exceeded.ts';
import { memoryLimitExceeded } from './memory-limit-exceeded.ts';
import { nativeCrash } from './native-crash.ts';
import { nodeOutOfMemory } from './node-out-of-memory.ts';
import { portInUse } from './port-in-use.ts';
import { probeMismatch } from './probe-mismatch.ts';
import { probeNeverPassed, probeTooAggressive } from './probe-too-aggressive.ts';
import { probeWrongPort } from './probe-wrong-port.ts';
import { processExits } from './process-exits.ts';
import { processKilled } from './process-killed.ts';
import { readinessFlapping } from './readiness-flapping.ts';
import { referenceMissing } from './reference-missing.ts';
import { podAddressesExhausted, sandboxFailed } from './sandbox-failed.ts';
import { startErrorCauses } from './start-failed.ts';
import { variableMissing } from './variable-missing.ts';

/** Causes for containers that fail to start, keep running or become ready. */
export const containerCauses: readonly Cause[] = [
  memoryLimitExceeded,
  processKilled,
  nodeOutOfMemory,
  localStorageExceeded,
  imageNotFound,
  ...imagePullCauses,
  imageWrongPlatform,
  referenceMissing,
  ...startErrorCauses,
  sandboxFailed,
  podAddressesExhausted,
  postStartHookFailed,
  variableMissing,
  ...applicationErrorCauses,
  portInUse,
  nativeCrash,
  processExits,
  initContainerStuck,
  listenAddressMismatch,
  preStopHookFailed,
  failingOnSomeNodes,
  probeWrongPort,
  probeMismatch,
  probeTooAggressive,
  probeNeverPassed,
  healthCheckFailing,
  readinessFlapping,
];
