import * as z from 'zod';
import type { Json } from '../../../contracts/common/json.ts';
import type { EvidenceQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Kind, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { toCitedLine } from '../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../views/diagnosis/recommended-actions.ts';
import { computeFailureStats } from '../../evidence/cluster/failure-stats.ts';
import { type Detection, toTarget } from '../../evidence/finding.ts';
import type { CauseResult, ClusterState } from '../../evidence/types.ts';
import { confidences } from './confidence.ts';
import type { Fix } from './fix.ts';
import { omitApplicationFields } from './template-fields.ts';
import type { FindingWording } from './wording.ts';

/** The schema of each fact of a cause, by name. */
export type FactSchemas = Readonly<Record<string, z.ZodType<Json | undefined>>>;
/** The facts as a cause reports them. */
export type ReportedFacts<S extends FactSchemas> = z.output<z.ZodObject<S>>;
/** The facts as a fix reads them. Every name is required, so that a fix cannot read one that its cause lacks. */
export type Facts<S extends FactSchemas> = { readonly [K in keyof S]: z.output<S[K]> };

/** For the parts of a finding that a shared detection assembles. Every fact must be named, even if it is undefined. */
export type WithFacts<S extends FactSchemas> = [keyof S] extends [never]
  ? { facts?: Record<string, never> }
  : { facts: Facts<S> };
/** The result of looking for a cause with these facts. */
export type Detected<S extends FactSchemas> = Detection<ReportedFacts<S>, keyof ReportedFacts<S>>;

/** How the findings of a cause are worded. */
export interface WithWording<S extends FactSchemas> {
  /** The same for every finding, so that the catalog and statistics can use it. */
  readonly title: string;
  /** What is wrong, as the rest of a sentence that starts with the finding's object: `cannot find a file that it needs`. */
  readonly summary: string;
  /** Words the title and the summary of one finding with the names in its facts. Build both with `named`. */
  readonly describe?: ((facts: Facts<NoInfer<S>>) => FindingWording) | undefined;
}

/** What a fix for a cause can follow from. No fix undoes a release: `diagnosis/blame` decides that, from these fields. */
export interface WithFixes<S extends FactSchemas> {
  /** The fields of a pod template whose change can produce the cause. Besides `faultyFields`, no other is blamed for it. */
  readonly producedBy?: readonly string[] | 'any' | undefined;
  /**
   * The fields, such as `limits.cpu`, in whose value the cause lies. A change that has set one is the likely source.
   * The default is `producedBy` without the application's own fields.
   */
  readonly faultyFields?: readonly string[];
  /** In order of preference. */
  readonly fixes?: readonly Fix<Facts<NoInfer<S>>>[] | undefined;
}

/**
 * How much a finding says, from the most to the least. A finding gives way to one of an earlier category on the same path.
 *
 * - `cause`: the evidence shows it.
 * - `inferred`: it follows from the lack of another cause, so a likely change replaces it too. Its fixes are only options.
 * - `symptom`: it says how the failure shows.
 * - `unknown`: it only says where the failure shows.
 */
export type Category = 'cause' | 'inferred' | 'symptom' | 'unknown';

/** How findings of a cause rank against others. */
export interface RankingHints {
  /** The default is `cause`. */
  readonly category?: Exclude<Category, 'cause'>;
  /** Set if the fault is in what the pods of a workload share, so that a working replica rules it out. */
  readonly affectsEveryPod?: true;
  /** Causes that are consequences of this one, if they are found on the same object or on one that it `affects`. */
  readonly explains?: readonly string[];
  /** Set if the problem only blocks new pods and therefore cannot explain failures of running pods. */
  readonly blocksNewPodsOnly?: true;
  /**
   * Whether a release can have brought a finding about. By default, it can if the cause has `producedBy`.
   * A category cannot say this, because it differs between the findings of one cause.
   */
  readonly canComeFromRelease?: (analysis: AnalysisResult) => boolean;
  /** Set if it only affects traffic from outside the cluster. Links cannot say this, because callers are often unknown. */
  readonly isPeripheral?: true;
}

/**
 * One cause: how to detect it on a candidate, which is the object that a user would change, and how to fix it.
 *
 * Neither does I/O. A cause declares the evidence it needs with `requiredKinds` and `followUpQueries`, and reads only the
 * collected cluster state.
 */
export interface CauseDefinition<S extends FactSchemas> extends RankingHints, WithWording<S>, WithFixes<S> {
  /** `<subject>.<problem>`. Stored preconditions refer to it, so its meaning must not change. */
  readonly id: string;
  /** Defaults to 1. Increment it when the same evidence may produce other facts, to invalidate older preconditions. */
  readonly version?: number;
  /** Set if it is found from a symptom, so that `detect` cannot confirm it. It lasts for as long as the symptom does. */
  readonly needsSymptom?: true;
  readonly kinds: readonly Kind[];
  /** Kinds to list in every diagnosis. Each costs a request, so prefer `followUpQueries` for rarely needed kinds. */
  readonly requiredKinds: readonly Kind[];
  /** Values that identify the problem. They must be stable while it persists: no counts, ages or pod names. */
  readonly facts: S;
  /** Manual actions in order of preference, for findings that recommend none of their own. */
  readonly recommendations: readonly RecommendedActionId[];
  /** Whether a pod template has the value that fails. Without this, no Job or pod is replaced for being outdated. */
  readonly isInTemplate?: ((template: PodTemplate, facts: Facts<NoInfer<S>>) => boolean) | undefined;
  followUpQueries?(cluster: ClusterState, candidate: KubeObject): EvidenceQuery[];
  detect(cluster: ClusterState, candidate: KubeObject): Detected<S>;
}

/** A cause as diagnosis and planning use it. */
export interface Cause extends Omit<CauseDefinition<FactSchemas>, 'detect' | 'fixes' | 'describe'> {
  readonly version: number;
  readonly faultyFields: readonly string[];
  readonly fixes: readonly Fix<AnalysisResult['facts']>[];
  /** Returns the title and the summary of the finding with these facts. */
  describe(facts: AnalysisResult['facts']): Pick<Cause, 'title' | 'summary'>;
  analyze(cluster: ClusterState, candidate: KubeObject): CauseResult;
}

/** Defines a cause. The compiler checks the facts that it reports, and those that its fixes read, against `facts`. */
export function defineCause<S extends FactSchemas>({
  version = 1,
  detect,
  fixes,
  isInTemplate,
  ...cause
}: CauseDefinition<S>): Cause {
  const { id, producedBy = [] } = cause;
  function describe(stored: AnalysisResult['facts']) {
    const facts = cause.describe && parseFacts(cause.facts, stored);
    const { title = cause.title, summary = cause.summary } = (facts && cause.describe?.(facts)) ?? {};
    return { title, summary };
  }
  return {
    ...cause,
    version,
    describe,
    faultyFields: cause.faultyFields ?? (producedBy === 'any' ? [] : omitApplicationFields(producedBy)),
    fixes: bindFacts(cause.facts, fixes),
    isInTemplate(template, stored) {
      const facts = parseFacts(cause.facts, omitUndefined(stored));
      return facts !== undefined && isInTemplate?.(template, facts) === true;
    },
    analyze(cluster, candidate) {
      const detection = detect(cluster, candidate);
      if (detection.is !== 'finding') return detection;
      const { view, container, confidence, evidence, facts, recommendations, pods = [], ...links } = detection;
      const analysis: AnalysisResult = {
        analyzer: id,
        version,
        object: { ...toTarget(view), ...(container === undefined ? {} : { container }) },
        cause: { id, title: describe(omitUndefined(facts)).title },
        confidence: confidences[confidence],
        evidence: evidence.map(toCitedLine),
        facts: omitUndefined(facts),
        failureStats: computeFailureStats(cluster, pods, container),
        ...(recommendations && { recommendations: recommendations.map((item) => ({ ...item })) }),
      };
      return { ...links, analysis };
    },
  };
}

/** Drops the facts that a finding does not have. */
export const omitUndefined = (facts: object): AnalysisResult['facts'] =>
  Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== undefined));

/** Parses the facts of a stored finding, which may be older than its cause's schemas. Undefined if they do not match. */
export const parseFacts = <S extends FactSchemas>(schemas: S, facts: AnalysisResult['facts']): Facts<S> | undefined =>
  // The schema is used once, so generating code for it would cost more than it saves.
  z.object(schemas).safeParse(facts, { jitless: true }).data as Facts<S> | undefined;

/** Adapts typed fixes to stored findings. */
export const bindFacts = <S extends FactSchemas>(schemas: S, fixes: WithFixes<S>['fixes'] = []): Cause['fixes'] =>
  fixes.map(({ derive, ...fix }) => ({
    ...fix,
    derive(context) {
      const facts = parseFacts(schemas, context.facts);
      return facts && derive({ ...context, facts });
    },
  }));
