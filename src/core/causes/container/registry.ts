import type { Analyzer } from '../../model/types.ts';
import { applicationErrorAnalyzers } from './application-errors.ts';
import { failingOnSomeNodes } from './failing-on-some-nodes.ts';
import { healthCheckFailing } from './health-check-failing.ts';
import { imageNotFound } from './image-not-found.ts';
import { imagePullAnalyzers } from './image-pull-failed.ts';
import { imageWrongPlatform } from './image-wrong-platform.ts';
import { initContainerStuck } from './init-container-stuck.ts';
import { postStartHookFailed, preStopHookFailed } from './lifecycle-hooks.ts';
import { listenAddressMismatch } from './listen-address-mismatch.ts';
import { localStorageExceeded } from './local-storage-exceeded.ts';
import { memoryLimitExceeded } from './memory-limit-exceeded.ts';
import { nativeCrash } from './native-crash.ts';
import { nodeOutOfMemory } from './node-out-of-memory.ts';
import { portInUse } from './port-in-use.ts';
import { probeChanged } from './probe-changed.ts';
import { probeMismatch } from './probe-mismatch.ts';
import { probeTooAggressive } from './probe-too-aggressive.ts';
import { probeWrongPort } from './probe-wrong-port.ts';
import { processExits } from './process-exits.ts';
import { readinessFlapping } from './readiness-flapping.ts';
import { referenceMissing } from './reference-missing.ts';
import { podAddressesExhausted, sandboxFailed } from './sandbox-failed.ts';
import { startErrorAnalyzers } from './start-failed.ts';
import { templateChangeAnalyzers } from './template-changed.ts';
import { variableMissing } from './variable-missing.ts';

/** Analyzers for containers that fail to start, keep running or become ready. */
export const containerAnalyzers: readonly Analyzer[] = [
  memoryLimitExceeded,
  nodeOutOfMemory,
  localStorageExceeded,
  imageNotFound,
  ...imagePullAnalyzers,
  imageWrongPlatform,
  referenceMissing,
  ...startErrorAnalyzers,
  sandboxFailed,
  podAddressesExhausted,
  postStartHookFailed,
  variableMissing,
  ...applicationErrorAnalyzers,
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
  probeChanged,
  healthCheckFailing,
  readinessFlapping,
  ...templateChangeAnalyzers,
];
