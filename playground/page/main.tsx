import '../../console/page/components/theme.css'
import { render } from 'preact'
import { followAddress } from './opening.ts'
import { Shell } from './shell.tsx'

followAddress()
render(<Shell />, document.body.appendChild(document.createElement('div')))
