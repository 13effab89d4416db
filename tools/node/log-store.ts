// Usage: node tools/node/log-store.ts
// Installs OpenSearch and a log shipper, which commands on a node cannot download.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureOpenSearch } from '../opensearch/install.ts';
import { startServer } from '../score/faults/processes.ts';
import { ensureHostPackages, ensureUnpackedPackages } from './install.ts';
import { findUnsupportedReason } from './node.ts';

function ensureRsyslog(): string {
  ensureHostPackages(['libestr0', 'libfastjson4', 'libcurl4']);
  return ensureUnpackedPackages(['rsyslog', 'rsyslog-elasticsearch']);
}

/**
 * Ships the container logs of a namespace to the index `logs-node` with rsyslog, in the fields that Fluentd uses.
 *
 * @param directory - For its own files.
 * @param options - `node` is the node's directory, and `url` that of OpenSearch.
 */
export function startLogShipper(
  directory: string,
  { node, namespace, url }: { node: string; namespace: string; url: string },
): AsyncDisposable {
  const config = join(directory, 'rsyslog.conf');
  const fromPath = (group: number) =>
    `re_extract($!metadata!filename, "/pods/[^_]+_([^_]+)_[^/]+/([^/]+)/", 0, ${group}, "")`;
  writeFileSync(
    config,
    `global(workDirectory="${directory}")
    module(load="imfile")
    module(load="omelasticsearch")
    template(name="line" type="subtree" subtree="$!line")
    input(type="imfile" file="${node}/var-log/pods/${namespace}_*/*/*.log" tag="pods" addMetadata="on")
    if $inputname == "imfile" then {
      set $!line!time = field($msg, 32, 1);
      set $!line!message = re_extract($msg, "^[^ ]+ std... . (.*)", 0, 1, "");
      set $!line!kubernetes!namespace_name = "${namespace}";
      set $!line!kubernetes!pod_name = ${fromPath(1)};
      set $!line!kubernetes!container_name = ${fromPath(2)};
      action(type="omelasticsearch" server="${url}" searchIndex="logs-node" searchType="_doc" template="line")
    }
`,
  );
  const root = ensureRsyslog();
  const modules = join(root, 'usr/lib/x86_64-linux-gnu/rsyslog');
  const command = [join(root, 'usr/sbin/rsyslogd'), '-n', '-iNONE', `-f${config}`, `-M${modules}`];
  return startServer(command, join(directory, 'rsyslog.log'));
}

if (import.meta.main && findUnsupportedReason() === undefined) console.log(ensureOpenSearch(), ensureRsyslog());
