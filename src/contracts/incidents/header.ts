// The start of every screen and message about an incident: its title, Now and Why. The Fix is a `DecisionView`.

import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Exhibit } from './overview.ts';

/** What a reader needs first. Email, chat, the console and the CLI only lay it out. All text is untrusted plain text. */
export const Header = z.strictObject({
  title: z.string(),
  severity: Severity.optional(),
  /** The cluster or AWS account, and the namespace, as in `prod/shop`. Empty if none is known. */
  location: z.string(),
  /** What was last measured, and when. Without a current measurement, it is what the alerts say, and has no time. */
  now: z.strictObject({ text: z.string(), at: Instant.optional() }),
  /** The cause, after a user's correction if there is one. It is empty if the title has said it, and there is evidence. */
  why: z.array(z.strictObject({ text: z.string(), isFromLlm: z.literal(true).optional() })),
  /** The decisive evidence. */
  evidence: z.array(Exhibit),
});
export type Header = z.infer<typeof Header>;
nameSchema({ Header }, 'The title of an incident, its present state, and its cause with the decisive evidence.');
