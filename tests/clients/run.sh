#!/usr/bin/env bash
# Generates a Java and a C# client with the commands of docs/integrating/CLIENTS.md, and compiles them unchanged.
# Then runs that page's examples, Journey.java and Journey.cs on a sample network.
#
#   run.sh [BINARY]    without BINARY, builds the node first
#
# Needs a JDK 17, the .NET 8 SDK with the ASP.NET Core runtime, and Debian's libgeronimo-annotation-1.3-spec-java.
# ANNOTATIONS names another jar with javax.annotation.Generated.
set -euo pipefail
precinto="${1:+$(realpath "$1")}"
cd "$(dirname "$0")/../.."
readonly ROOT="$PWD" PAGE="$PWD/docs/integrating/CLIENTS.md" GENERATOR=7.26.0 NSWAG=14.7.1
readonly ANNOTATIONS="${ANNOTATIONS:-/usr/share/java/geronimo-annotation-1.3-spec.jar}"
readonly HOST="${CLIENTS_HOST:-127.$(($$ >> 8 & 255)).$(($$ & 255)).253}"

fail() {
  echo "clients: $*" >&2
  exit 1
}

for tool in javac dotnet npm; do
  command -v $tool >/dev/null || fail "$tool is not installed; see the first lines of tests/clients/run.sh"
done
[ -f "$ANNOTATIONS" ] || fail "$ANNOTATIONS is missing; see the first lines of tests/clients/run.sh"
if [ -z "$precinto" ]; then
  scripts/build.sh --bin precinto
  # shellcheck source=scripts/env.sh
  . scripts/env.sh
  precinto="$CARGO_TARGET_DIR/debug/precinto"
  export PRECINTO_TEST_MODULES="$CARGO_TARGET_DIR/test-modules"
fi

tools="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/clients-$GENERATOR-$NSWAG"
jar="$tools/openapi_generator_cli/openapi-generator.jar"
[ -f "$jar" ] || python3 -m pip install --quiet --no-deps --target "$tools" "openapi-generator-cli==$GENERATOR"
[ -d "$tools/node_modules/nswag" ] || npm install --silent --ignore-scripts --prefix "$tools" "nswag@$NSWAG"
export PATH="$tools/node_modules/.bin:$PATH" DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
openapi-generator-cli() { java -jar "$jar" "$@"; }

work="$(mktemp -d)" network=
trap '[ -z "$network" ] || { kill $network; wait $network; } || true; rm -rf "$work"' EXIT
cd "$work"
cp "$ROOT"/schemas/openapi-integration.json "$ROOT"/tests/clients/{Journey.*,Clients.csproj} .

# block LANGUAGE: prints the page's code blocks of that language.
block() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$PAGE"; }
# quietly COMMAND...: prints the command's output only if it fails.
quietly() { "$@" >output 2>&1 || fail "$1 failed: $(tail -n 40 output)"; }

echo "clients: generating and compiling"
while read -ra command; do quietly "${command[@]:1}" </dev/null; done < <(block console)
block java >Example.java
block csharp >Example.cs
# The generator's jar includes Jackson.
classpath="classes:$jar:$ANNOTATIONS"
find java/src/main -name '*.java' >sources
quietly javac -proc:none -cp "$classpath" -d classes @sources Example.java Journey.java
for program in Example Journey; do
  quietly dotnet build --disable-build-servers --source . -p:AssemblyName=$program --output $program
done

echo "clients: starting the sample network"
sed "s/127\.0\.0\.1/$HOST/" "$ROOT/network-configs/dev.toml" >network.toml
"$precinto" network run --config network.toml --samples >network.log 2>&1 &
network=$!
SECONDS=0
until grep -qs 'The network is running' network.log; do
  if ! kill -0 $network 2>/dev/null || ((SECONDS > 600)); then fail "the network did not start: $(tail network.log)"; fi
  sleep 0.5
done

# A partner's seizure that names an AEO of uy-dna. The journeys get a finding, and a copy without its author.
quietly "$precinto" --at uy-dna --account supervisor agreement propose alerts --party uy-dna --party br-rfb \
  --share control-result --withhold /author --purpose mutual-recognition --from 2020-01-01
quietly "$precinto" --at br-rfb --account supervisor agreement sign alerts
node -p 'JSON.stringify({ ...require(process.argv[1]), operators: [{ role: "exporter", scheme: "uy-rut", value: "229992960011" }] })' \
  "$ROOT/schemas/records/control-result/examples/good/cocaine-in-reefer.json" >seizure.json
quietly "$precinto" --at br-rfb record file control-result seizure.json

# at NODE COMMAND...: runs a client with the address and the tokens of a node.
at() {
  local tokens="network/nodes/$1/tokens"
  PRECINTO_URL="http://$HOST:870$1" PRECINTO_TOKEN="$(<"$tokens/officer")" SUPERVISOR_TOKEN="$(<"$tokens/supervisor")" \
    timeout 300 "${@:2}"
}

printed="$(at 2 java -cp "$classpath" Example)"
[ "$printed" = 'exporter eligible: true' ] || fail "the Java example printed: $printed"
printed="$(at 1 dotnet Example/Example.dll)"
quietly "$precinto" --at uy-dna record show control-result "${printed#filed }"
at 1 java -cp "$classpath" Journey
at 1 dotnet Journey/Journey.dll
for proof in {java,csharp}-{operator,list,record}.precinto; do quietly "$precinto" verify "$proof"; done
echo "clients: both examples and both journeys passed, and their 6 proofs are valid"
