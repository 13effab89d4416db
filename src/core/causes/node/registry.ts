import type { Analyzer } from '../../model/types.ts';
import { clockSkewed } from './clock-skew.ts';
import { kubeletCertificateInvalid } from './kubelet-certificate.ts';
import { localizedPodFailures } from './localized-failures.ts';
import { networkPluginNotReady, nodeNotReady, runtimeDown } from './not-ready.ts';
import { pressureAnalyzers } from './pressure.ts';
import { nodeProblemReported } from './problem-detector.ts';
import { hostDown, kubeletStopped } from './unreachable.ts';

/** Analyzers for node readiness, resource pressure and host-level problems. */
export const nodeAnalyzers: readonly Analyzer[] = [
  kubeletStopped,
  hostDown,
  runtimeDown,
  networkPluginNotReady,
  nodeNotReady,
  ...pressureAnalyzers,
  nodeProblemReported,
  localizedPodFailures,
  clockSkewed,
  kubeletCertificateInvalid,
];
