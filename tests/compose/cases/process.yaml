# The entry point, its folder, its capabilities and its shared memory.
services:
  shaped:
    image: judged/plain:stable
    restart: always
    entrypoint: [env, THROUGH=entrypoint]
    command: serve shaped
    working_dir: /opt/samples
    cap_drop: [CHOWN]
    shm_size: 32m
    tmpfs: [/scratch]
    x-look: echo $THROUGH $PWD; grep CapEff /proc/self/status; df -k /dev/shm | awk 'END {print $2}'; touch /scratch/file
x-shows: [entrypoint /opt/samples, "32768"]
