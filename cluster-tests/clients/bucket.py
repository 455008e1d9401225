"""A server of S3 that checks signatures. It has the bucket `files`, and writes its key into a folder."""
import pathlib
import sys
import threading

import boto3
from moto import settings
from moto.server import ThreadedMotoServer

port, folder = int(sys.argv[1]), pathlib.Path(sys.argv[2])
ThreadedMotoServer("127.0.0.1", port, verbose=False).start()
there = dict(endpoint_url=f"http://127.0.0.1:{port}", region_name="us-east-1", aws_access_key_id="-", aws_secret_access_key="-")
iam = boto3.client("iam", **there)
iam.create_user(UserName="quorate")
policy = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'
iam.put_user_policy(UserName="quorate", PolicyName="all", PolicyDocument=policy)
key = iam.create_access_key(UserName="quorate")["AccessKey"]
boto3.client("s3", **there).create_bucket(Bucket="files")
settings.INITIAL_NO_AUTH_ACTION_COUNT = 0
(folder / "s3-secret").write_text(key["SecretAccessKey"])
(folder / "s3-key.new").write_text(key["AccessKeyId"])
(folder / "s3-key.new").rename(folder / "s3-key")
threading.Event().wait()
