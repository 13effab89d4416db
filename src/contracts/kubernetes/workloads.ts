import * as z from 'zod';
import { Condition, KubeObject } from './core.ts';

const optionalString = z.string().optional();
const optionalNumber = z.number().optional();
const Metric = z.looseObject({
  type: optionalString,
  resource: z
    .looseObject({ name: optionalString, target: z.looseObject({ type: optionalString }).optional() })
    .optional(),
  containerResource: z
    .looseObject({
      name: optionalString,
      container: optionalString,
      target: z.looseObject({ type: optionalString }).optional(),
    })
    .optional(),
});

/** An autoscaling/v2 HorizontalPodAutoscaler. */
export const Autoscaler = KubeObject.extend({
  spec: z.looseObject({
    scaleTargetRef: z.looseObject({ apiVersion: optionalString, kind: z.string(), name: z.string() }),
    minReplicas: optionalNumber,
    maxReplicas: optionalNumber,
    metrics: z.array(Metric).optional(),
  }),
  status: z
    .looseObject({
      currentReplicas: optionalNumber,
      desiredReplicas: optionalNumber,
      conditions: z.array(Condition).optional(),
    })
    .optional(),
});
export type Autoscaler = z.infer<typeof Autoscaler>;

const time = z.string().nullish();

/** A batch/v1 CronJob. */
export const CronJob = KubeObject.extend({
  spec: z.looseObject({
    schedule: z.string(),
    timeZone: z.string().optional(),
    suspend: z.boolean().optional(),
    concurrencyPolicy: z.string().optional(),
    startingDeadlineSeconds: z.number().optional(),
  }),
  status: z
    .looseObject({
      active: z.array(z.looseObject({ name: z.string().optional() })).optional(),
      lastScheduleTime: time,
      lastSuccessfulTime: time,
    })
    .optional(),
});
export type CronJob = z.infer<typeof CronJob>;

const intOrPercent = z.union([z.number(), z.string()]).optional();

/** A policy/v1 PodDisruptionBudget. */
export const PodDisruptionBudget = KubeObject.extend({
  spec: z.looseObject({
    minAvailable: intOrPercent,
    maxUnavailable: intOrPercent,
    selector: z.looseObject({ matchLabels: z.record(z.string(), z.string()).optional() }).optional(),
  }),
  status: z
    .looseObject({
      disruptionsAllowed: z.number().optional(),
      currentHealthy: z.number().optional(),
      expectedPods: z.number().optional(),
    })
    .optional(),
});
export type PodDisruptionBudget = z.infer<typeof PodDisruptionBudget>;

/** A batch/v1 Job. */
export const Job = KubeObject.extend({
  spec: z
    .looseObject({
      activeDeadlineSeconds: z.number().optional(),
      suspend: z.boolean().optional(),
    })
    .optional(),
  status: z
    .looseObject({
      active: z.number().optional(),
      succeeded: z.number().optional(),
      failed: z.number().optional(),
      startTime: z.string().nullish(),
      completionTime: z.string().nullish(),
      conditions: z.array(Condition).optional(),
    })
    .optional(),
});
export type Job = z.infer<typeof Job>;
