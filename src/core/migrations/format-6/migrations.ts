import type { Migration } from '../migration.ts';
import { migrateAlerts } from './alerts.ts';
import { migrateConversations } from './conversation.ts';
import { migrateDeployedSettings } from './deployed-settings.ts';
import { migrateDiagnoses } from './diagnoses.ts';
import { migrateFlapping } from './flapping.ts';
import { migrateNews } from './news.ts';
import { migratePolicy } from './policy.ts';
import { migratePrices } from './prices.ts';
import { migrateStatusReasons } from './status-reasons.ts';
import { migrateUserSteps } from './user-steps.ts';
import { migrateVerifications } from './verification.ts';
import { migrateWorkflows } from './workflows.ts';

/** From format 6 to 7, with one migration for each feature. Each one sees the results of those before it. */
export const fromFormat6: readonly Migration[] = [
  migratePolicy,
  migrateUserSteps,
  migrateVerifications,
  migrateFlapping,
  migratePrices,
  migrateConversations,
  migrateDeployedSettings,
  migrateWorkflows,
  migrateStatusReasons,
  migrateNews,
  migrateDiagnoses,
  migrateAlerts,
];
