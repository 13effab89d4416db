import * as z from 'zod';
import { HelmParameter } from '../remediation/helm.ts';

/** The programs that render sources. */
export const RenderProgram = z.enum(['helm', 'kustomize']);
export type RenderProgram = z.infer<typeof RenderProgram>;

/** What a chart can ask about its cluster. An API is named as `apps/v1`, or with a kind as `apps/v1/Deployment`. */
export const Capabilities = z.strictObject({ kubeVersion: z.string(), apiVersions: z.array(z.string()) });
export type Capabilities = z.infer<typeof Capabilities>;

/** What to run on the files of a job. Helm renders the directory `chart`, and Kustomize builds the directory `0`. */
export const RenderCommand = z.discriminatedUnion('program', [
  z.strictObject({ program: z.literal('kustomize') }),
  z.strictObject({
    program: z.literal('helm'),
    release: z.string().regex(/^[a-z0-9][a-z0-9.-]*$/),
    namespace: z.string(),
    /** The value of `.Release.IsUpgrade`. */
    isUpgrade: z.boolean(),
    /** Later files override earlier ones. */
    valueFiles: z.array(z.string().regex(/^values-\d+\.yaml$/)),
    parameters: z.array(HelmParameter),
    capabilities: Capabilities.optional(),
  }),
]);
export type RenderCommand = z.infer<typeof RenderCommand>;

/** Whether a path stays below the directory that it is relative to, on any operating system. */
export const isContainedPath = (path: string): boolean =>
  !/[\\\0]/.test(path) && path.split('/').every((segment) => !['', '.', '..'].includes(segment));
