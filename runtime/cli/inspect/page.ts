/** The page of `--inspect`. It loads Stately's inspector in a frame, and passes it the node's events. */
export const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Samsa in the Stately inspector</title>
<style>
  html, body, iframe { display: block; width: 100%; height: 100%; margin: 0; border: 0 }
</style>
<iframe title="Stately inspector" src="https://stately.ai/inspect"></iframe>
<script>
  const inspector = document.querySelector('iframe').contentWindow
  let events
  addEventListener('message', ({ source, origin, data }) => {
    if (source !== inspector || data?.type !== '@statelyai.connected') return
    events?.close()
    events = new EventSource('/events')
    events.onmessage = ({ data }) => inspector.postMessage(JSON.parse(data), origin)
  })
</script>
</html>
`
