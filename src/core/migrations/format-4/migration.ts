// From format 4 to 6. Format 5 was never released.

import type { Conversion, Migration } from '../migration.ts';
import { convertBody } from '../migration.ts';
import { convertChannel, convertRunbook, convertUser } from './configuration.ts';
import { convertIncident, convertInvestigation, convertReport, restartUnlessWaiting } from './incidents.ts';
import { convertEpisode, convertLock, convertReasoning, convertStrategy } from './learning.ts';
import {
  convertDecision,
  convertNotification,
  convertOperation,
  convertProposal,
  convertRemediation,
  convertRequest,
} from './plans.ts';
import { convertSetting } from './settings.ts';
import { convertVerification } from './verification.ts';

/** Format 4 did not sign audit logs. Both deployments sign a log whose head is written. */
const rewriteHead: Conversion<object> = (head) => [head];

export const fromFormat4: Migration = {
  ACTIVE: restartUnlessWaiting,
  APPROVAL: convertRequest,
  CHANNEL: convertBody(convertChannel),
  DECISION: convertBody(convertDecision),
  EPISODE: convertBody(convertEpisode),
  INC: convertIncident,
  LLMINVESTIGATION: convertBody(convertInvestigation),
  LOCK: convertLock,
  LOGHEAD: rewriteHead,
  NOTIFICATION: convertNotification,
  OPERATION: convertOperation,
  PROPOSAL: convertBody(convertProposal),
  REASONING: convertBody(convertReasoning),
  REMEDIATION: convertBody(convertRemediation),
  REPORT: convertBody(convertReport),
  RUNBOOK: convertRunbook,
  SETTING: convertSetting,
  STRATEGY: convertStrategy,
  // The turn to read an AWS Region lasted seconds.
  TURN: () => [],
  USER: convertBody(convertUser),
  VERIFICATION: convertBody(convertVerification),
};
