import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { incidentsFolder } from '../diagnosis/dataset.ts';
import { loadIncident } from '../diagnosis/replay.ts';
import { planReplay, withoutHistory } from './plan.ts';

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

/** Plans a recorded incident and looks the result up in plan-reviews.json. Without `history`, hides earlier revisions. */
export async function scorePlans(name: string, { history }: { history: boolean }): Promise<PlanScore> {
  const replay = loadIncident(incidentsFolder, name);
  const { healthy, description } = replay.incident.answer;
  const { plans, unplanned } = await planReplay(history ? replay : await withoutHistory(replay));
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
