import { setImmediate } from 'node:timers/promises';
import type { LocalUploadStore } from '../../adapters/filesystem/upload-store.ts';
import type { KnowledgeIndex } from '../../core/platform/ports/knowledge.ts';

interface KnowledgeStorage {
  uploads: LocalUploadStore;
  knowledge: KnowledgeIndex;
}

/**
 * Calls `assertRoom` before each write of an upload, a staged batch or chunks. The index is synchronous, so other work
 * also gets a turn between its writes.
 */
export function limitKnowledgeWrites(
  { uploads, knowledge }: KnowledgeStorage,
  assertRoom: () => void,
): KnowledgeStorage {
  return {
    uploads: {
      ...uploads,
      async put(key, bytes) {
        assertRoom();
        await uploads.put(key, bytes);
      },
    },
    knowledge: {
      ...knowledge,
      async upsert(tenant, chunks) {
        await setImmediate();
        assertRoom();
        return knowledge.upsert(tenant, chunks);
      },
    },
  };
}
