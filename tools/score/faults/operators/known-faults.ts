// Changes that break an application by construction, and so need no screening.
import { type Application, type Edit, readSource } from '../applications/application.ts';
import type { Change } from '../change.ts';
import { getField, getId, getPodSpec, isServer, listChildren, listFields, type Manifest } from '../manifests.ts';
import { getContainerPath, setTo } from './fields.ts';
import { buildRelease, listServerPrograms, releaseWithPrologue } from './releases.ts';

/** Lists the Deployments. */
export const listDeployments = ({ manifests }: Application): Manifest[] =>
  manifests.filter(({ kind }) => kind === 'Deployment');

const listEdited = (source: string, [text, ...replacements]: Edit) =>
  replacements.map((other) => ({
    value: source.replace(text, other),
    summary: `${JSON.stringify(text)} becomes ${JSON.stringify(other)}`,
  }));

function listBadSettings({ manifests, badSettings }: Application, effect: 'crash' | 'fail'): Change[] {
  return manifests.flatMap((manifest) =>
    (badSettings[effect][getId(manifest)] ?? []).flatMap((edit) => {
      const field = listFields(manifest).find(
        ({ path, value }) => path[0] !== 'metadata' && typeof value === 'string' && value.includes(edit[0]),
      );
      if (field === undefined) throw new Error(`${getId(manifest)} has no "${edit[0]}". Update its badSettings.`);
      return listEdited(String(field.value), edit).map(({ value, summary }) => ({
        ...setTo(manifest, field.path, value),
        summary,
      }));
    }),
  );
}

const listBuggyImages = (application: Application): Change[] =>
  application.programs.flatMap((program) =>
    program.bugs
      .flatMap((edit) => listEdited(readSource(program.file), edit))
      .map(({ value, summary }) => buildRelease(application, program, value, summary)),
  );

const listCrashingImages = (application: Application): Change[] =>
  listServerPrograms(application).flatMap((program) =>
    ['telemetry', 'migrations'].map((name) => {
      const code = { py: `import ${name}`, cjs: `require('${name}');`, sh: `. /app/${name}.sh` };
      return releaseWithPrologue(application, program, code, `needs the missing module ${name}`);
    }),
  );

const listBrokenPods = (application: Application): Change[] =>
  listDeployments(application).flatMap((manifest) => {
    const path = getContainerPath(manifest);
    const { image, readinessProbe } = getPodSpec(manifest)?.containers[0] ?? {};
    const probe = [...path, 'readinessProbe', readinessProbe?.httpGet ? 'httpGet' : 'tcpSocket', 'port'];
    return [
      setTo(manifest, [...path, 'image'], `${image}-rc1`),
      ...(readinessProbe ? [setTo(manifest, probe, 9102)] : []),
    ];
  });

/** The clients of other ports keep their connections, and so would not notice. */
const listBrokenServices = ({ manifests }: Application): Change[] =>
  manifests.flatMap((manifest) => {
    const port = ['http', 'mysql'].find((name) => getField(manifest, ['spec', 'ports', name]));
    if (port === undefined) return [];
    const labels = listChildren(getField(manifest, ['spec', 'selector']));
    return [
      setTo(manifest, ['spec', 'ports', port, 'targetPort'], 8443),
      ...labels.map(([key, value]) => setTo(manifest, ['spec', 'selector', key], `${value}-v2`)),
    ];
  });

const listStoppedDependencies = ({ manifests, service }: Application): Change[] =>
  manifests
    .filter((manifest) => isServer(manifest) && manifest.metadata.name !== service)
    .map((manifest) => setTo(manifest, ['spec', 'replicas'], 0));

/** Each lists the faults of one kind. */
export const knownFaults = {
  crashingSetting: (application) => listBadSettings(application, 'crash'),
  failingSetting: (application) => listBadSettings(application, 'fail'),
  buggyImage: listBuggyImages,
  crashingImage: listCrashingImages,
  brokenPod: listBrokenPods,
  brokenService: listBrokenServices,
  stoppedDependency: listStoppedDependencies,
} satisfies Record<string, (application: Application) => Change[]>;
