/** The workloads that run at several sizes. They run only if they are named. */
import { controllersWorkload } from './controllers.ts'
import { partitionsWorkload } from './partitions.ts'
import type { SizedWorkload } from './sized.ts'

export const sizedWorkloads: readonly SizedWorkload[] = [partitionsWorkload, controllersWorkload]
