// Compares what a user sees first with the truth about a disruption.

import * as z from 'zod';
import type { CitedLine } from '../../../src/contracts/diagnosis/evidence.ts';
import { formatWithDiff } from '../../../src/views/diagnosis/evidence.ts';
import type { Case } from './case.ts';
import { findTruth } from './operators/runtime.ts';

/** The top of the first finding. */
export const FirstScreen = z.strictObject({
  /** `Kind/name`. */
  object: z.string(),
  title: z.string(),
  /** The first three lines. */
  evidence: z.array(z.string()),
  advice: z.string().optional(),
});
export type FirstScreen = z.infer<typeof FirstScreen>;

interface ShownFinding {
  object: { kind: string; name: string };
  cause: { title: string };
  evidence: readonly CitedLine[];
  actions: readonly { message?: string | undefined }[];
}

/** Returns the top of a finding, or null if there is none. */
export function toFirstScreen(finding: ShownFinding | undefined): FirstScreen | null {
  if (finding === undefined) return null;
  const { object, cause, evidence, actions } = finding;
  const advice = actions.find(({ message }) => message)?.message;
  return {
    object: `${object.kind}/${object.name}`,
    title: cause.title,
    evidence: evidence.slice(0, 3).map((line) => formatWithDiff(line).join(' ')),
    ...(advice && { advice }),
  };
}

/** What a first screen shows of the truth. */
export interface ScreenScore {
  resource: boolean;
  /** The finding's object or title names the resource. */
  headline: boolean;
  evidence: boolean;
}

/** Starting pods and harmless releases leave such lines in every trial, with timeouts, refusals and names. */
const incidental = /probe failed|MountVolume|^also changed/;

/** Matches a resource's name, alone or as the start of a pod's name. */
const matchName = (name: string): string =>
  `${name.replaceAll('.', '\\.')}(-\\d+|(-\\w{8,10})?-[b-df-hj-np-tv-z2-9]{5})?(?![\\w-])`;

function findResource({ object, title, evidence, advice = '' }: FirstScreen, resource: string) {
  const [kind = '', name = ''] = resource.split('/');
  const bare = `(?<![\\w-])${matchName(name)}`;
  // A name such as `api` or `queue` is also an ordinary word, so in a sentence it needs its kind, namespace, port or quotes.
  const qualified = `((${kind}|Service|Pod|database)[ /]["\`]?|-\\d{5}/)${matchName(name)}|${bare}:\\d{2,5}\\b|"${name}"`;
  const headline = new RegExp(`/${matchName(name)}`).test(object) || new RegExp(bare).test(title);
  const inText = new RegExp(/[.-]/.test(name) ? bare : qualified, 'i');
  return { headline, anywhere: headline || [...evidence, advice].some((line) => inText.test(line)) };
}

/** Scores a first screen. Returns undefined if the case has no disruption to explain, or no screen was recorded. */
export function judgeFirstScreen(subject: Case, screen: FirstScreen | null | undefined): ScreenScore | undefined {
  const truth = subject.family === 'no-change' ? findTruth(subject) : undefined;
  if (truth === undefined || screen === undefined) return undefined;
  if (screen === null) return { resource: false, headline: false, evidence: false };
  const evidence = screen.evidence.filter((line) => !incidental.test(line));
  const found = truth.resources.map((resource) => findResource({ ...screen, evidence }, resource));
  return {
    resource: found.some(({ anywhere }) => anywhere),
    headline: found.some(({ headline }) => headline),
    evidence: evidence.some((line) => truth.evidence.test(line)),
  };
}
