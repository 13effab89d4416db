import { split } from 'shlex';
import * as z from 'zod';
import type { Container } from '../../../contracts/kubernetes/core.ts';
import { labelField } from '../../../views/changes/field-label.ts';
import { networkProbeHandlers, probeNames, resolvePort } from '../../evidence/cluster/probes/container-probes.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { isSecretVariable } from '../../platform/common/secrets/names.ts';
import { defineContainerAction, nameContainer, ObjectName } from './template-action.ts';
import { listAllContainers } from './workload.ts';

/** Sets a container's image or pull policy. Containers that share the image, such as a migration, change with it. */
export const setImage = defineContainerAction({
  id: 'workload.set-image',
  params: z.strictObject({
    container: ObjectName,
    image: z.string().regex(/^[\w][\w.:/@+-]{0,1023}$/, 'must be an image reference'),
    pullPolicy: z.enum(['IfNotPresent', 'Always']).optional(),
  }),
  edit({ image, pullPolicy }, { target, template, container }) {
    const sharing = listAllContainers(template).filter((other) => other.image === container.image);
    for (const other of sharing) Object.assign(other, { image }, pullPolicy && { imagePullPolicy: pullPolicy });
    if (pullPolicy !== undefined)
      return { title: `Run ${image} in ${nameContainer(container, template, target)} with pull policy ${pullPolicy}` };
    return {
      title: `Set the image of ${nameContainer(container, template, target)} to ${image}`,
    };
  },
});

const SettingText = z.string().min(1).max(4096);

/** Replaces a whole host, port or word. A user name, password, scheme or URL path with the same text is left alone. */
function replaceWord(text: string, word: string, replacement: string): string {
  const pattern = new RegExp(String.raw`(?<![\w.-]|\w/)${RegExp.escape(word)}(?![\w.-]|://|[^\s/,]{0,300}@)`, 'g');
  return text.replace(pattern, () => replacement);
}

/** Sets an environment variable. With `replace`, changes only that part, so that credentials in a URL stay out of the parameters. */
export const setEnv = defineContainerAction({
  id: 'workload.set-env',
  params: z.strictObject({
    container: ObjectName,
    name: ObjectName,
    value: SettingText,
    replace: SettingText.optional(),
  }),
  edit({ name, value, replace }, { target, template, container }) {
    const variable = container.env?.findLast((item) => item.name === name);
    const subject = `${name} of ${nameContainer(container, template, target)}`;
    if (variable?.valueFrom !== undefined) return { refused: `${subject} comes from another object: change it there` };
    if (replace === undefined && isSecretVariable(name, value))
      return { refused: `the value of ${name} looks like a credential: store it in a Secret` };
    if (replace !== undefined) {
      // An init container often waits for the same address.
      for (const item of listAllContainers(template).flatMap(({ env }) => env ?? []))
        if (item.name === name && item.value !== undefined) item.value = replaceWord(item.value, replace, value);
      return { title: `Replace ${replace} with ${value} in ${subject}` };
    }
    if (variable === undefined) container.env = [...(container.env ?? []), { name, value }];
    else variable.value = value;
    return {
      title: `Set ${subject} to ${value}`,
    };
  },
});

/** Sets a container's whole command line or, with `replace`, one word of its command and arguments. */
export const setCommand = defineContainerAction({
  id: 'workload.set-command',
  params: z.strictObject({ container: ObjectName, value: SettingText, replace: SettingText.optional() }),
  edit({ value, replace }, { target, template, container }) {
    const subject = `the command of ${nameContainer(container, template, target)}`;
    if (replace !== undefined) {
      container.command &&= container.command.map((word) => replaceWord(word, replace, value));
      container.args &&= container.args.map((word) => replaceWord(word, replace, value));
      return { title: `Replace ${replace} with ${value} in ${subject}` };
    }
    const words = splitCommand(value);
    if (words.length === 0) return { refused: 'the command line is empty or has an unclosed quote' };
    container.command = words;
    delete container.args;
    return { title: `Set ${subject}` };
  },
});

function splitCommand(line: string): string[] {
  try {
    return split(line);
  } catch {
    return [];
  }
}

const Seconds = z.int().min(1).max(3600);
const ProbeParams = z.strictObject({
  container: ObjectName,
  probe: z.enum(probeNames),
  /** If the probe uses another handler, it is converted. */
  handler: z.enum(networkProbeHandlers).optional(),
  port: z.union([z.int().min(1).max(65535), z.string().regex(/^[a-z0-9-]{1,15}$/)]).optional(),
  path: z
    .string()
    .regex(/^\/\S{0,1023}$/, 'must start with /')
    .optional(),
  scheme: z.enum(['HTTP', 'HTTPS']).optional(),
  initialDelaySeconds: Seconds.optional(),
  timeoutSeconds: Seconds.optional(),
  periodSeconds: Seconds.optional(),
  failureThreshold: Seconds.optional(),
});
type ProbeEndpoint = Pick<z.infer<typeof ProbeParams>, 'handler' | 'port' | 'path' | 'scheme'>;
type Probe = NonNullable<Container['livenessProbe']>;

/** Changes a probe's endpoint or timing. Other probes with the same wrong value change too, because they would fail next. */
export const setProbe = defineContainerAction({
  id: 'workload.set-probe',
  params: ProbeParams,
  edit({ container: _, probe: name, ...values }, { target, template, container }) {
    const { handler, port, path, scheme, ...timing } = values;
    const probe = container[name];
    if (probe === undefined) return { refused: `${container.name} has no ${name} to change` };
    const wrong = getEndpoint(probe);
    const wanted = Object.entries({ handler, port, path, scheme }).filter(
      ([field, value]) => value !== undefined && value !== wrong[field as keyof ProbeEndpoint],
    ) as [keyof ProbeEndpoint, string | number][];
    for (const other of probeNames.map((item) => container[item]).filter((item) => item !== undefined)) {
      const endpoint = getEndpoint(other);
      const isSameCheck = endpoint.port === wrong.port && isJsonEqual(other.exec, probe.exec);
      if (other !== probe && isSameCheck && wanted.every(([field]) => endpoint[field] === wrong[field]))
        setEndpoint(container, other, Object.fromEntries(wanted));
    }
    setEndpoint(container, probe, Object.fromEntries(wanted));
    Object.assign(probe, timing);
    const subject = `${labelField([name])} of ${nameContainer(container, template, target)}`;
    const settings = [...wanted, ...Object.entries(timing)].map((entry) => entry.join(' ')).join(', ');
    return {
      title: wanted[0]?.[0] === 'port' ? `Point ${subject} at ${settings}` : `Change ${subject} to ${settings}`,
    };
  },
});

/** Returns what a network probe connects to. Every field is undefined for an exec probe. */
export function getEndpoint(probe: Probe): ProbeEndpoint {
  const handler = networkProbeHandlers.find((item) => probe[item] !== undefined);
  const { httpGet } = probe;
  return {
    handler,
    port: handler && probe[handler]?.port,
    ...(httpGet && { path: httpGet.path ?? '/', scheme: httpGet.scheme === 'HTTPS' ? 'HTTPS' : 'HTTP' }),
  };
}

/** The values that the API server fills in. */
const handlerDefaults = { httpGet: { path: '/', scheme: 'HTTP' }, tcpSocket: {}, grpc: { service: '' } };

function setEndpoint(container: Container, probe: Probe, wanted: ProbeEndpoint): void {
  const current = getEndpoint(probe);
  const { handler = current.handler, port = current.port, ...http } = wanted;
  if (handler === undefined || port === undefined) return;
  const check = {
    ...(probe[handler] ?? handlerDefaults[handler]),
    ...(handler === 'httpGet' && http),
    // gRPC probes do not support named ports.
    port: handler === 'grpc' ? resolvePort(container, port) : port,
  };
  delete probe[current.handler ?? 'exec'];
  Object.assign(probe, { [handler]: check });
}
