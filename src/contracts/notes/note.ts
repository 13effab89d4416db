import * as z from 'zod';
import { parseResourceArn } from '../aws/resources.ts';
import type { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ServiceName } from '../probes/manifest.ts';
import { NamespaceName } from '../tenancy/project.ts';

/** The most characters of a note. Every message has room for that many, so a note is never cut. */
export const maxNoteLength = 1000;
/** The most notes of a tenant. The list of all of them stays below Lambda's limit of 6 MB. */
export const maxNoteCount = 1000;

const subjectFields = {
  /** The ID of the cluster that `namespace` is in. */
  cluster: z
    .string()
    .regex(/^[!-~]{1,200}$/, 'must be a cluster ID')
    .optional(),
  /** Without `workload`, the note is about everything in the namespace. */
  namespace: NamespaceName.optional(),
  /** The name of a workload. The note is also about its pods, and about other objects with that name. */
  workload: z
    .string()
    .regex(/^[a-z\d]([a-z\d.-]{0,251}[a-z\d])?$/, 'must be the name of a workload')
    .optional(),
  /** The ARN of an AWS resource. */
  arn: z
    .string()
    .max(500)
    .refine((text) => parseResourceArn(text) !== undefined, 'must be the ARN of a supported type of AWS resource')
    .optional(),
  /** The name of a service in a service manifest. */
  service: ServiceName.optional(),
};

/** What a note is about: a workload, a namespace, an AWS resource or a probed service. */
export type NoteSubject = z.infer<z.ZodObject<typeof subjectFields>>;

function namesOneSubject({ cluster, namespace, workload, arn, service }: NoteSubject): boolean {
  const isInCluster = [cluster, namespace, workload].some(Boolean);
  return [isInCluster, arn, service].filter(Boolean).length === 1 && (!isInCluster || Boolean(cluster && namespace));
}
const subjectRule = 'set cluster and namespace with an optional workload, or only arn, or only service';

export const NoteSubject = z.strictObject(subjectFields).refine(namesOneSubject, subjectRule);

const contentFields = {
  ...subjectFields,
  /** Untrusted text. Mendgate shows it, and derives nothing from its words. */
  text: z.string().trim().min(1).max(maxNoteLength),
  /** Leaves approval to the policy. Otherwise, no plan for the subject runs unattended. */
  informational: z.boolean().default(false),
};

/** What a team writes about one of its services. */
export const NoteInput = z.strictObject(contentFields).refine(namesOneSubject, subjectRule);
export type NoteInput = z.infer<typeof NoteInput>;
nameSchema({ NoteInput }, 'What a team has to say about a workload, a namespace, an AWS resource or a probed service.');

/** A stored note. A subject has at most one. It belongs to whichever project owns the subject when it is read. */
export const Note = z.strictObject({
  /** Derived from the subject. */
  id: z.string(),
  ...contentFields,
  version: z.int().min(1),
  by: z.string(),
  at: Instant,
});
export type Note = z.infer<typeof Note>;
nameSchema({ Note }, 'The note on a service, with its author.');

/** Returns the subject of a note as a resource. */
export function toNoteResource({ namespace, workload, arn, service = '' }: NoteSubject): Resource {
  if (namespace === undefined) return parseResourceArn(arn ?? '') ?? { kind: 'Application', name: service };
  return workload === undefined
    ? { kind: 'Namespace', name: namespace }
    : { kind: 'Workload', namespace, name: workload };
}

/** Whether a user must read one of these notes before a plan runs. */
export const hasCaution = (notes: readonly Note[] = []): boolean => notes.some(({ informational }) => !informational);

/** Identifies the version of a note that an approver is shown. One that is deleted and written again starts at 1. */
export const toNoteStamp = ({ id, version, at }: Note): string => `${id}.${version}.${at}`;

/** Whether a note that asks for caution has been written or changed since the given ones were shown. */
export const hasUnseenCaution = (notes: readonly Note[] | undefined, seen: readonly string[]): boolean =>
  hasCaution(notes?.filter((note) => !seen.includes(toNoteStamp(note))));
