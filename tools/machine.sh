# shellcheck shell=bash
# Sourced by the scripts that build: refuses a system on which Weir cannot run, finds the toolchain, and sets `jobs`, the number of compilers to run at once.
if [ "$(uname -s)" != Linux ]; then
  echo "${0##*/}: Weir runs only on Linux. On a Mac or on Windows, run three nodes in containers: docker compose up" >&2
  exit 1
fi

# The oldest versions that Weir supports; c++ is GCC.
# shellcheck disable=SC2034  # the scripts that source this file read it
declare -A versions=([c++]=16 [cmake]=4.4 [python3]=3.15 [node]=26 [java]=25 [mvn]=3.10 [go]=1.27 [cargo]=1.100)
CACHE=${WEIR_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/weir}  # what the scripts download
toolchain=$CACHE/toolchain  # tools/toolchain fills it
PATH=$toolchain/bin:$PATH

jobs_that_fit() {  # ROOT: into the memory that the machine has left, and into the limits of this process's cgroups
  local root=$1 job_mib=2048 mib limit group file
  mib=$(awk '$1 == "MemAvailable:" { print int($2 / 1024) }' "$root/proc/meminfo")
  group=$(sed -nE '/^[0-9]+:([^:]*,)?memory[,:]|^0::/ { s/^[^:]*:[^:]*://; p; q }' "$root/proc/self/cgroup")
  while :; do
    for file in "$root/sys/fs/cgroup$group/memory.max" "$root/sys/fs/cgroup/memory$group/memory.limit_in_bytes"; do
      limit=$(cat "$file" 2>/dev/null) && [[ $limit =~ ^[0-9]+$ ]] && ((limit >> 20 < mib)) && mib=$((limit >> 20))
    done
    [ -n "$group" ] || break
    group=${group%/*}
  done
  echo $((mib < job_mib ? 1 : mib / job_mib))
}

jobs=$(jobs_that_fit "")
jobs=${WEIR_JOBS:-$((jobs < $(nproc) ? jobs : $(nproc)))}
