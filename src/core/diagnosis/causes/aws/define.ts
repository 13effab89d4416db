import * as z from 'zod';
import type { AwsActionId, awsSetActionId } from '../../../../contracts/aws/changes.ts';
import { type AwsKind, type AwsStateOf, awsKinds } from '../../../../contracts/aws/resources.ts';
import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import { addSeconds } from '../../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { isLowered } from '../../../evidence/aws/limits.ts';
import { type AwsView, findAwsView, findRecent, formatEvent, isViewOf } from '../../../evidence/aws/view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import {
  bindFacts,
  type Cause,
  type FactSchemas,
  type Facts,
  omitUndefined,
  parseFacts,
  type WithFacts,
} from '../cause.ts';
import type { Derived, FixContext } from '../fix.ts';

/** What was found on a resource. */
export interface AwsDetection {
  confidence: Grade;
  evidence: string[];
  /** What Mendgate says about the first line of the evidence. */
  note?: string | undefined;
  /** Takes the place of the summary of the cause if the problem is over, or if AWS states its reason. */
  summary?: string | undefined;
  /** What a user should do. */
  advice: string;
  /** Set if the failure that brought it about has ended, so that only its own fix removes it. */
  outlastsCause?: boolean;
}

/** Tests the edit of one setting of a resource. */
type EditTest = (field: FieldDiff, view: AwsView) => boolean;

/** Whether an edit is of one of some settings, or of anything in them. */
export const editsSetting = ({ path }: FieldDiff, ...names: readonly string[]): boolean =>
  path.some((part) => typeof part === 'string' && names.includes(part));

/** Whether an edit changes the program that runs, or how that is configured. A new container has all of that. */
const editsProgram = (field: FieldDiff): boolean =>
  field.path.at(-2) === 'containers' ||
  editsSetting(field, 'image', 'code', 'layers', 'runtime', 'handler', 'entryPoint', 'command', 'env', 'secrets');

/** Tests for the edits after which a program can lack a resource: those of the program, and lower limits. */
export const canExhaust =
  (...limits: readonly string[]): EditTest =>
  (field) =>
    editsProgram(field) || (editsSetting(field, ...limits) && isLowered(field));

/** One cause on one kind of AWS resource: how to detect it, how to fix it, and how to tell that it is over. */
interface AwsCauseDefinition<View, S extends FactSchemas> {
  id: string;
  /** Names the cause in catalogs and analytics. */
  title: string;
  /** Follows the name of the resource in the title of a finding, so it has at most 50 characters. */
  summary: string;
  /** The metrics whose level it depends on. If it held before a failure too, it explains only an alert on one of them. */
  levels?: readonly string[];
  /** Set if it only says how a failure shows, so that the resources behind this one are examined. */
  isSymptom?: true;
  /** Set if it makes the pods that call the resource fail, or the nodes that run on it. */
  failsClients?: true;
  /** Set if a release can bring it about: whether the edit of a setting of its resource can. No other edit is blamed for it. */
  isProducedBy?: EditTest | undefined;
  /** Values that a plan depends on. They must be stable while the problem persists. */
  facts?: S;
  detect(view: View): (AwsDetection & WithFacts<NoInfer<S>>) | undefined;
  /** Set if `detect` depends on logs. A plan does not read them again, so only the alerts and metrics verify its fix. */
  restsOnLogs?: true;
  fix?: {
    action: AwsActionId | typeof awsSetActionId;
    derive(view: View, context: FixContext<Facts<NoInfer<S>>>): Derived;
  };
  /** Whether there is positive evidence that the problem is over. Required with `fix`, unless it rests on logs. */
  isRecovered?(view: View, facts: Facts<NoInfer<S>>): boolean;
}

/** An AWS cause as diagnosis, planning and verification use it. */
export interface AwsCause extends Pick<Cause, 'id' | 'title' | 'summary' | 'fixes'> {
  kind: AwsKind;
  levels?: readonly string[];
  isSymptom?: true;
  failsClients?: true;
  restsOnLogs?: true;
  isProducedBy?: EditTest | undefined;
  detect(view: AwsView): (AwsDetection & Pick<AnalysisResult, 'facts'>) | undefined;
  isRecovered(view: AwsView, facts: AnalysisResult['facts']): boolean;
}

/** Defines a cause that ignores other kinds of resource. */
export function defineAwsCause<K extends keyof typeof awsKinds, S extends FactSchemas = Record<never, never>>(
  kind: K,
  { facts = {} as S, detect, fix, isRecovered, ...cause }: AwsCauseDefinition<AwsView<AwsStateOf<K>>, S>,
): AwsCause {
  const derive = (context: FixContext<Facts<S>>) => {
    const view = findAwsView(context.cluster, context.analysis.object);
    return view && isViewOf(view, kind) ? fix?.derive(view, context) : undefined;
  };
  return {
    ...cause,
    kind: awsKinds[kind],
    fixes: bindFacts(facts, fix && [{ action: fix.action, derive }]),
    detect(view) {
      const detection = isViewOf(view, kind) ? detect(view) : undefined;
      return detection && { ...detection, facts: omitUndefined(detection.facts ?? {}) };
    },
    isRecovered(view, stored) {
      const parsed = parseFacts(facts, stored);
      return parsed !== undefined && isViewOf(view, kind) && isRecovered?.(view, parsed) === true;
    },
  };
}

/** Clients that keep their connections can fail for long after the server is back. */
const interruptionSeconds = 1800;

/** Defines the cause for a restart or failover that a data store reports in its events. `facts.at` is when. */
export const defineInterruption = (
  kind: 'database' | 'cache' | 'cacheGroup',
  { pattern, ...names }: Pick<AwsCause, 'id' | 'title' | 'summary'> & { pattern: RegExp },
): AwsCause =>
  defineAwsCause(kind, {
    ...names,
    failsClients: true,
    facts: { at: z.string() },
    detect(view) {
      const events = findRecent({ ...view, since: addSeconds(view.at, -interruptionSeconds) }, 'events', pattern);
      if (events[0] === undefined) return undefined;
      return {
        confidence: 'likely',
        evidence: [...events.slice(0, 3).map(formatEvent), `status ${view.state.status}`],
        advice: 'Once it is available, restart the clients that still fail: they may keep old connections or addresses',
        facts: { at: events[0].at },
      };
    },
  });

/** The CPU or memory utilization, in percent, from which a resource counts as saturated. */
export const saturationPercent = 85;
