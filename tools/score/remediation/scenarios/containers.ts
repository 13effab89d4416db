import { deploy, type Scenario, type Step, type Workload } from '../scenario.ts';
import { type Application, type ContainerContext, imageOf, isBelow } from '../simulation/application.ts';
import {
  containerConfigError,
  crashLoop,
  failedPod,
  imagePullError,
  type PodBehavior,
  volumeFailure,
} from '../simulation/pods/behaviors.ts';

const exitWith = (...log: string[]): PodBehavior => crashLoop({ exitCode: 1, log });
const needsRegion: Application = {
  findFault: ({ env }) =>
    env.REGION !== 'eu-west-1' &&
    exitWith(env.REGION ? 'fatal: unknown region' : 'fatal: required environment variable REGION is not set'),
};
const withPullSecret = (name: string): Workload => ({ pod: { imagePullSecrets: [{ name }] } });
const withVolume = (mountPath: string, source: object, container: object = {}): Workload => ({
  container: { volumeMounts: [{ name: 'files', mountPath }], ...container },
  pod: { volumes: [{ name: 'files', ...source }] },
});
const hasMount = ({ container }: ContainerContext, path: string): boolean =>
  container.volumeMounts?.some(({ mountPath }) => mountPath === path) ?? false;
const readOnlyRoot = { securityContext: { readOnlyRootFilesystem: true } };
const getSecurity = ({ pod, container }: ContainerContext) => ({
  ...pod.spec?.securityContext,
  ...container.securityContext,
});
const withHostPath = (path: string): Step =>
  deploy({ kind: 'DaemonSet', ...withVolume('/logs', { hostPath: { path, type: 'Directory' } }) });
const withHeap = (megabytes: number): Step =>
  deploy({ memory: '1Gi', env: { JAVA_TOOL_OPTIONS: `-Xmx${megabytes}m` } });

/** Containers that cannot start or that crash. */
export const containerScenarios: readonly Scenario[] = [
  {
    name: 'memory-too-low-statefulset',
    decidedBy: 'simulation',
    inject: [deploy({ kind: 'StatefulSet', memory: '64Mi' })],
    wrongFix: [deploy({ kind: 'StatefulSet', memory: '80Mi' })],
  },
  {
    name: 'heap-too-small',
    decidedBy: 'simulation',
    inject: [withHeap(128)],
    application: {
      findFault: ({ env }) =>
        isBelow(/-Xmx(\d+)m/.exec(env.JAVA_TOOL_OPTIONS ?? '')?.[1], '200') &&
        exitWith('Exception in thread "main" java.lang.OutOfMemoryError: Java heap space'),
    },
    wrongFix: [withHeap(160)],
    answer: '-Xmx512m',
  },
  {
    name: 'image-tag-missing-daemonset',
    decidedBy: 'simulation',
    install: [deploy({ kind: 'DaemonSet' })],
    inject: [deploy({ kind: 'DaemonSet', image: imageOf('api', '2.6.0') })],
    wrongFix: [deploy({ kind: 'DaemonSet', image: imageOf('api', 'latest') })],
  },
  {
    name: 'image-pull-secret-omitted',
    decidedBy: 'simulation',
    install: [deploy({ name: 'web', ...withPullSecret('registry-login') })],
    inject: [deploy()],
    application: {
      findFault: ({ pod }) =>
        !pod.spec?.imagePullSecrets?.some(({ name }) => name === 'registry-login') && imagePullError('denied'),
    },
    wrongFix: [deploy(withPullSecret('docker-hub'))],
    answer: 'registry-login',
  },
  {
    name: 'variable-never-set',
    decidedBy: 'simulation',
    inject: [deploy()],
    application: needsRegion,
    wrongFix: [deploy({ env: { REGION: 'changeme' } })],
    answer: 'eu-west-1',
  },
  {
    name: 'root-file-system-read-only',
    decidedBy: 'simulation',
    inject: [deploy({ container: readOnlyRoot })],
    application: {
      findFault: (context) =>
        getSecurity(context).readOnlyRootFilesystem &&
        !hasMount(context, '/tmp') &&
        exitWith('fatal: open /tmp/.api.pid: read-only file system'),
    },
    wrongFix: [deploy(withVolume('/var/run', { emptyDir: {} }, readOnlyRoot))],
  },
  {
    name: 'host-path-missing-daemonset',
    decidedBy: 'simulation',
    install: [withHostPath('/var/log')],
    inject: [withHostPath('/var/logs')],
    application: {
      findFault({ pod }) {
        const path = pod.spec?.volumes?.[0]?.hostPath?.path;
        return (
          path !== '/var/log' &&
          volumeFailure(
            `MountVolume.SetUp failed for volume "files" : hostPath type check failed: ${path} is not a directory`,
          )
        );
      },
    },
    wrongFix: [withHostPath('/logs')],
  },
  {
    name: 'job-interrupted',
    decidedBy: 'process',
    inject: [deploy({ kind: 'Job' })],
    application: {
      findFault: ({ isOriginal }) =>
        isOriginal && {
          ...failedPod({ exitCode: 143 }),
          reason: 'Terminated',
          message: 'Pod was terminated in response to imminent node shutdown.',
        },
    },
  },
  {
    name: 'container-name-reserved',
    decidedBy: 'process',
    inject: [deploy()],
    application: {
      findFault: ({ isOriginal }) =>
        isOriginal &&
        containerConfigError(
          'failed to reserve container name "api_{pod}_{namespace}_{uid}_0": name "api_{pod}_{namespace}_{uid}_0" is reserved for "4f1c9e"',
          { reason: 'CreateContainerError' },
        ),
    },
  },
];
