import type { Cause } from '../cause.ts';
import { clockSkewed } from './clock-skew.ts';
import { kubeletCertificateInvalid } from './kubelet-certificate.ts';
import { localizedPodFailures } from './localized-failures.ts';
import { networkPluginNotReady, nodeNotReady, runtimeDown } from './not-ready.ts';
import { pressureCauses } from './pressure.ts';
import { nodeProblemReported } from './problem-detector.ts';
import { hostDown, kubeletStopped } from './unreachable.ts';

/** Causes for node readiness, resource pressure and host-level problems. */
export const nodeCauses: readonly Cause[] = [
  kubeletStopped,
  hostDown,
  runtimeDown,
  networkPluginNotReady,
  nodeNotReady,
  ...pressureCauses,
  nodeProblemReported,
  localizedPodFailures,
  clockSkewed,
  kubeletCertificateInvalid,
];
