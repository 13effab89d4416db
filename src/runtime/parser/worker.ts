// The entry point of a parser process.
import { serveParserTasks } from '../../adapters/parser/serve.ts';
import { deliveryTasks } from '../../core/alerts/delivery-tasks.ts';
import { readDocumentsTask } from '../../core/knowledge/ingestion/read-documents.ts';
import { maskFileTask } from '../../core/planning/gitops/code/mask-file.ts';
import { findEditTask } from '../../core/planning/gitops/find-edit.ts';
import { findUpgradeTask } from '../../core/planning/gitops/proof/find-upgrade.ts';
import { repeatEditTask } from '../../core/planning/gitops/repeat-edit.ts';

await serveParserTasks([
  ...Object.values(deliveryTasks),
  readDocumentsTask,
  findEditTask,
  repeatEditTask,
  findUpgradeTask,
  maskFileTask,
]);
