/** `samsa-new-voter`: an empty file that exists while a voter with a new disk is restricted (R23). Kafka ignores it. */
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { removeFile, replaceFile } from '../files/small-files.ts'

const NEW_VOTER = 'samsa-new-voter'

/** @param dir - that of the metadata log */
export const newVoterFile = (disk: Disk, dir: string) => ({
  isNewVoter: () => disk.stat(joinPath(dir, NEW_VOTER)) !== undefined,
  setNewVoter: (isNew: boolean) =>
    isNew ? replaceFile(disk, dir, NEW_VOTER, '') : removeFile(disk, dir, NEW_VOTER),
})
