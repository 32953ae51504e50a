# Runs in the guest. Each line on the second serial port has a time limit and a script in Base64.
# The answer is a line with the script's exit code, its output and its errors.
export HOME=/root
cd
exec 3<>/dev/ttyS1
stty raw -echo <&3
echo ready >&3
while read -r seconds script <&3; do
  timeout --verbose "$seconds" bash -euo pipefail -c "$(base64 -d <<<"$script")" \
    </dev/null >/run/output 2>/run/errors 3>&-
  echo "$? $(base64 -w0 /run/output) $(tail -c 20000 /run/errors | base64 -w0)" >&3
done
