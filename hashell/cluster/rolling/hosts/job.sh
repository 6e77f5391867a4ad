# shellcheck shell=sh
# Runs a command line in the home folder and the environment of the login. It begins in the folder of the job.
: "${job_line?}"

job_process=$(stamp $$) && echo "$job_process" | put -n process >/dev/null || exit
(
    restore_environment
    cd 2>/dev/null || cd / || exit
    exec sh -c "$job_line"
)
echo $? | put -n code >/dev/null
