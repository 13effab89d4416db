import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { OfflinePlans } from '../../../src/runtime/local/offline-plans.ts';
import { incidentsFolder } from '../diagnosis/dataset.ts';
import type { RecordedIncident } from '../diagnosis/schemas.ts';

const Reviews = z.record(z.string(), z.record(z.string(), z.union([z.literal(true), z.string()])));
/** By incident, then by the titles of its plans: true if they fix the injected fault, or else the reason they do not. */
export const planReviews = Reviews.parse(JSON.parse(readFileSync(join(incidentsFolder, 'plan-reviews.json'), 'utf8')));

/** How the plans for one recorded incident compare with its reviews. */
export interface PlanScore {
  name: string;
  outcome: 'fixed' | 'not fixed' | 'not reviewed' | 'no plan' | 'healthy' | 'planned although healthy';
  /** Set for a plan that is unreviewed or for a healthy cluster, and if an accepted plan is no longer proposed. */
  isRegression: boolean;
  /** The injected fault. */
  description: string;
  /** The titles of the plans, or else the reasons that there are none. */
  summary: string;
}

/**
 * Looks the plans for a recorded incident up in plan-reviews.json.
 *
 * @param history - Whether they were made with the earlier revisions.
 */
export function scorePlans(
  name: string,
  { answer: { healthy, description } }: RecordedIncident,
  { plans, unplanned }: OfflinePlans,
  history = true,
): PlanScore {
  const titles = plans.map(({ plan }) => plan.title).join('; ');
  const reviews = planReviews[name] ?? {};
  const outcome = classify(healthy, titles, reviews[titles]);
  // Many accepted plans need an earlier revision.
  const lostFix = history && outcome !== 'fixed' && Object.values(reviews).includes(true);
  return {
    name,
    outcome,
    isRegression: lostFix || outcome === 'not reviewed' || outcome === 'planned although healthy',
    description,
    summary: titles || unplanned.map(({ reason }) => reason).join('; '),
  };
}

function classify(healthy: boolean, titles: string, review: true | string | undefined): PlanScore['outcome'] {
  if (healthy) return titles === '' ? 'healthy' : 'planned although healthy';
  if (titles === '') return 'no plan';
  if (review === undefined) return 'not reviewed';
  return review === true ? 'fixed' : 'not fixed';
}
