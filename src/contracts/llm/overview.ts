import * as z from 'zod';
import { ChangeReport } from '../changes/report.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { CitedLine } from '../diagnosis/evidence.ts';
import { Observation } from '../diagnosis/observation.ts';
import { Note } from '../notes/note.ts';

/** What a question outside an incident is about. */
export const QuestionTopic = z.strictObject({
  cluster: z.string().optional(),
  /** Workloads, namespaces or one AWS resource. Without any, it is the whole cluster or, without one, the AWS account. */
  subjects: z.array(Resource),
  /** Set if the subjects are the asker's defaults, because neither this nor an earlier question names anything. */
  isDefault: z.literal(true).optional(),
  /** The asker's other clusters that fit the question as well. */
  otherClusters: z.array(z.string()),
});
export type QuestionTopic = z.infer<typeof QuestionTopic>;

/** What the rules found about a topic. It needs no model. */
export const QuestionOverview = QuestionTopic.extend({
  /** The named workloads, and those that lack replicas. */
  workloads: z.array(z.strictObject({ object: Resource, ready: z.int(), desired: z.int() })),
  /** How many further workloads have all their replicas. */
  readyWorkloads: z.int(),
  findings: z.array(z.strictObject({ object: Resource, title: z.string(), evidence: z.array(CitedLine) })),
  /** How many findings are left out, or are about other workloads of the namespace. */
  otherFindings: z.int(),
  observations: z.array(Observation),
  /** The incidents that have not ended. */
  incidents: z.array(z.strictObject({ id: z.string(), title: z.string() })),
  /** The team's notes, as they were then. */
  notes: z.array(Note),
  /** Those of the last day. */
  changes: ChangeReport,
  /** What could not be read. */
  gaps: z.array(z.string()),
});
export type QuestionOverview = z.infer<typeof QuestionOverview>;
nameSchema({ QuestionOverview }, 'The health and recent changes of what a question names.');
